/** Prints why a job died whose handler blocks its sandbox from the first line, in each mode. */

import { writeFileSync } from "node:fs";
import { Queue, Worker } from "echomq";

writeFileSync("loop.mjs", "export default () => { for (;;); };");

const options = { connection: "memory:", logger: { debug() {}, info() {}, warn() {}, error() {} } };
const reasons = [];
for (const sandbox of ["process", "thread"]) {
  const queue = new Queue(sandbox, options);
  const worker = new Worker(sandbox, "./loop.mjs", { ...options, sandbox, attempts: 1, timeout: 300, stopGrace: 100 });
  reasons.push(await queue.addAndWait("loop", {}, { timeout: "50s" }).catch((error) => error.message));
  await Promise.all([worker.close({ timeout: 0 }), queue.close()]);
}
console.log(JSON.stringify(reasons));
