/** Prints the attempt in which a sandboxed job completes although an earlier job's promise rejected. */

import { Queue, Worker } from "echomq";

const options = { connection: "memory:", logger: { debug() {}, info() {}, warn() {}, error() {} } };
const queue = new Queue("sandbox", options);
const handlers = new URL("./sandbox-handlers.mjs", import.meta.url);
const worker = new Worker("sandbox", handlers, { ...options, sandbox: "process", attempts: 1 });
await queue.addAndWait("leaves", {});
console.log(JSON.stringify(await queue.addAndWait("follows", {})));
await Promise.all([worker.close(), queue.close()]);
