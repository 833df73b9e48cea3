/** Uses Bull Board over HTTP and prints what it shows. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createBullBoard } from "@bull-board/api";
import { BullMQAdapter } from "@bull-board/api/bullMQAdapter";
import { ExpressAdapter } from "@bull-board/express";
import { FlowProducer, Queue, Worker } from "bullmq";
import { serverInfo } from "echomq/bullmq";
import express from "express";
import { connection } from "./backend.mjs";

const queue = new Queue("board", { connection });
const flows = new FlowProducer({ connection });
const worker = new Worker("board", () => Promise.reject(new Error("broken")), { connection, name: "sender" });
const [job] = await Promise.all([queue.add("fails", {}), once(worker, "failed")]);
await worker.waitUntilReady();
const adapter = new BullMQAdapter(queue);
assert.deepEqual(
  (await adapter.getWorkers())?.map(({ name }) => name),
  ["sender"],
);
await worker.close();
await job.log("a line");
await queue.add("delayed", {}, { delay: 3_600_000 });
const node = (jobId) => ({ name: jobId, queueName: "board", opts: { jobId } });
await flows.add({ ...node("parent"), children: [node("child")] });

const serverAdapter = new ExpressAdapter();
const backend = process.argv[2];
if (backend !== "redis") adapter.getRedisInfo = () => serverInfo(queue);
createBullBoard({ queues: [adapter], serverAdapter });
const server = express().use(serverAdapter.getRouter()).listen(0, "127.0.0.1");
await once(server, "listening");

async function call(path, method = "GET") {
  const response = await fetch(`http://127.0.0.1:${server.address().port}/api/queues${path}`, { method });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return method === "GET" ? await response.json() : response.status;
}

async function page(status) {
  const [{ counts, isPaused, jobs }] = (await call(`?activeQueue=board&status=${status}`)).queues;
  return { counts, isPaused, jobs: jobs.map(({ id, name, failedReason }) => [id, name, failedReason]) };
}

const shown = [await page("failed"), await call("/board/1/logs")];
shown.push((await call("/board/child/flow")).flowRoot.children.map(({ id, state }) => [id, state]));
for (const action of ["1/retry", "2/promote", "pause"]) await call(`/board/${action}`, "PUT");
shown.push(await page("waiting"));
const stats = await fetch(`http://127.0.0.1:${server.address().port}/api/redis/stats`);
if (backend === "memory") assert.equal(stats.status, 404);
else assert.equal((await stats.json()).port, Number(new URL(process.argv[3]).port));
console.log(JSON.stringify(shown));
server.close();
await Promise.all([queue.close(), flows.close()]);
