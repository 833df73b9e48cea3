/** An application that never mentions EchoMQ. Its sandboxed processor adds a job, from a process and from a thread. */

import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { Queue, Worker } from "bullmq";

const connection = { host: "127.0.0.1", port: Number(new URL(process.argv[2]).port) };
const processor = fileURLToPath(new URL("adding-processor.cjs", import.meta.url));
const queue = new Queue("outer", { connection });
for (const useWorkerThreads of [false, true]) {
  await queue.add("add", connection);
  const worker = new Worker("outer", processor, { connection, useWorkerThreads });
  await once(worker, "completed");
  await worker.close();
}
await queue.close();
