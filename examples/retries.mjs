/**
 * Retries and failures.
 *
 * An ordinary error uses an attempt, and the job is retried after its backoff. `snooze` delays the job without using an
 * attempt. `UnrecoverableError` makes it dead immediately.
 *
 *   node examples/retries.mjs
 */

import { defineQueue, Queue, snooze, UnrecoverableError, Worker } from "echomq";

const orders = defineQueue("orders", {
  jobs: { flaky: {}, early: {}, broken: {} },
  defaultJobOptions: { attempts: 3, backoff: { type: "exponential", delay: "20ms", cap: "1s" } },
});
const connection = "memory:";
const queue = new Queue(orders, { connection });

let isOpen = false;

const handlers = orders.handlers({
  // Fails twice and then succeeds.
  async flaky(job) {
    if (job.attempt < 3) throw new Error(`attempt ${job.attempt} failed`);
    return "done at last";
  },
  // Too early: snoozing does not use an attempt.
  async early() {
    if (isOpen) return "done when it was time";
    isOpen = true;
    throw snooze("50ms");
  },
  // No later attempt could help.
  async broken() {
    throw new UnrecoverableError("the order does not exist");
  },
});

const worker = new Worker(orders, handlers, { connection, concurrency: 3 });

let left = 3;
const ended = new Promise((resolve) => {
  const settle = (line) => {
    console.log(line);
    left--;
    if (left === 0) resolve();
  };
  worker.on("completed", (job, result) => settle(`${job.name}: ${String(result)}`));
  worker.on("failed", (job, error, outcome) => {
    if (outcome === "dead") settle(`${job.name}: dead, ${error.message}`);
    else console.log(`${job.name}: ${error.message}, runs again`);
  });
});

await queue.addBulk([
  { name: "flaky", data: {} },
  { name: "early", data: {} },
  { name: "broken", data: {} },
]);
await ended;

// Dead jobs are kept so that you can retry or remove them.
const [dead] = (await queue.searchJobs({ state: "dead" })).jobs;
console.log(`kept: ${dead.name}, ${await queue.remove(dead.id)}`);

await worker.close();
await queue.close();
