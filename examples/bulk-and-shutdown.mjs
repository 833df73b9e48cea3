/**
 * Bulk add and graceful shutdown.
 *
 * `close` finishes active jobs and requeues the rest without using an attempt, so another worker can continue. With
 * `connection: "valkey://127.0.0.1:6379"` the two workers could be separate processes.
 *
 *   node examples/bulk-and-shutdown.mjs
 */

import { setTimeout as pause } from "node:timers/promises";
import { defineQueue, Queue, Worker } from "echomq";

const connection = "memory:";
const pages = defineQueue("pages", { jobs: { render: {} } });
const queue = new Queue(pages, { connection });

const items = Array.from({ length: 200 }, (_, at) => ({
  name: "render",
  data: { page: at + 1 },
  // Lower numbers run first; 0 is the default and comes before all.
  opts: { priority: at < 100 ? 10 : 0 },
}));
const jobs = await queue.addBulk(items);
console.log(`added ${jobs.filter((job) => job.outcome === "added").length} jobs`);

// Adding the same ID again reports a duplicate and stores nothing.
const again = await queue.add("render", { page: 1 }, { id: jobs[0].id });
console.log(`again: ${again.outcome}, ${again.existing.state}`);

const done = { first: 0, second: 0 };
const handlers = pages.handlers({ render: (_job, { signal }) => pause(2, undefined, { signal }) });

const first = new Worker(pages, handlers, { connection, concurrency: 10 });
await new Promise((resolve) => {
  first.on("completed", () => {
    done.first++;
    if (done.first === 50) resolve();
  });
});
await first.close();
const { pending, active } = (await queue.getOverview()).counts;
console.log(`closed: ${done.first + pending === 200 && active === 0 ? "nothing is lost" : "something is missing"}`);

const second = new Worker(pages, handlers, { connection, concurrency: 10 });
const drained = new Promise((resolve) => second.once("drained", resolve));
second.on("completed", () => done.second++);
await drained;
await second.close();
console.log(`together: ${done.first + done.second}`);

await queue.close();
