/** Runs a job in a child process and in a worker thread, and prints what was stored. */

import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { Queue, Worker } from "bullmq";
import { connection } from "./backend.mjs";

const processor = fileURLToPath(new URL("processor.cjs", import.meta.url));
const queue = new Queue("sandboxed", { connection });
for (const useWorkerThreads of [false, true]) {
  const { id } = await queue.add("double", { number: 21 }, { attempts: 2 });
  const worker = new Worker("sandboxed", processor, { connection, useWorkerThreads });
  await once(worker, "completed");
  await worker.close();
  const { returnvalue, progress, attemptsMade } = await queue.getJob(id);
  console.log(JSON.stringify({ returnvalue, progress, attemptsMade, ...(await queue.getJobLogs(id)) }));
}
await queue.close();
