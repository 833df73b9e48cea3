/**
 * One phase of the suite's row for large step results, which prints its figures as JSON. In `store`, each workflow
 * stores 1 MB and waits. In `finish`, a new process approves them all, and each checks its stored result.
 */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { defineQueue, Queue, typed, Worker } from "../../dist/esm/index.js";

const { phase, folder, jobs, concurrency } = JSON.parse(process.argv[2]);

const RESULT_BYTES = 1e6;
const NOISE = randomBytes(RESULT_BYTES / 2).toString("hex");
const ids = Array.from({ length: jobs }, (_, n) => `document-${n}`);
const documents = defineQueue("documents", {
  workflows: { read: { messages: { approve: typed() } } },
});

// The system's own peak would include that of the parent, from before this program replaced it.
let rssBytes = 0;
setInterval(() => (rssBytes = Math.max(rssBytes, process.memoryUsage.rss())), 10).unref();

const startedAt = performance.now();
const connection = `file:${folder}`;
const queue = new Queue(documents, { connection });
await queue.waitUntilReady();
const openMs = performance.now() - startedAt;

async function read({ jobId }, { step }) {
  await step.version(1);
  const page = await step.run("page", () => {
    assert.equal(phase, "store");
    return jobId + NOISE.slice(jobId.length);
  });
  await step.wait("approve", { timeout: "1d" });
  assert.ok(page.startsWith(jobId) && page.length === RESULT_BYTES);
}

if (phase === "store") await queue.addBulk(ids.map((jobId) => ({ name: "read", data: {}, opts: { jobId } })));
else for (const id of ids) await queue.send(id, "approve", {});
const worker = new Worker(documents, { read }, { connection, concurrency });
for (let done = 0; done < jobs; await sleep(50)) {
  const { counts, completedTotal } = await queue.getOverview();
  done = phase === "store" ? counts.scheduled : completedTotal;
}
await Promise.all([worker.close(), queue.close()]);
console.log(JSON.stringify({ openMs, ms: performance.now() - startedAt, rssBytes }));
