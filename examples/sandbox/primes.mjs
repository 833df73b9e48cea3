/**
 * CPU-heavy work in a child process. The first job would take years, so its timeout kills the process.
 *
 *   node examples/sandbox/primes.mjs
 */

import { Queue, Worker } from "echomq";
import { primes } from "./queues.mjs";

const connection = "memory:";
const queue = new Queue(primes, { connection });
const worker = new Worker(primes, new URL("./count-primes.mjs", import.meta.url), {
  connection,
  sandbox: "process",
  stopGrace: "100ms",
});
worker.on("failed", (_job, error) => console.log(`stopped: ${error.code}`));
await worker.waitUntilReady();

await queue.add("count", { below: 1e15 }, { timeout: "200ms", attempts: 1 });
const count = await queue.addAndWait("count", { below: 100_000 });
console.log(`primes below 100,000: ${String(count)}`);

await worker.close();
await queue.close();
