/** A program that is its own handler module. Prints what became of a loop, a crash and a job in thread sandboxes. */

import { isMainThread } from "node:worker_threads";
import { Queue, Worker } from "echomq";

/* oxlint-disable import/no-default-export -- a handler module */
// biome-ignore lint/style/noDefaultExport: a handler module
export default {
  where: () => ({ isMainThread, pid: process.pid }),
  crash: () => process.exit(3),
  loop() {
    for (;;);
  },
};

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

if (isMainThread) {
  const warnings = [];
  const warn = (_, fields) => fields?.code?.startsWith("sandbox_thread") && warnings.push(fields.code);
  const options = { connection: "memory:", logger: { debug() {}, info() {}, warn, error() {} } };
  const queue = new Queue("threads", { ...options, defaultJobOptions: { attempts: 1 } });
  const worker = new Worker("threads", new URL(import.meta.url), { ...options, sandbox: "thread", stopGrace: 100 });
  const crash = await queue.addAndWait("crash", {}).catch((error) => error.message);
  // The loop reuses this job's sandbox.
  const where = await queue.addAndWait("where", {});
  await queue.addAndWait("loop", {}, { timeout: 300 }).catch(() => undefined);
  await Promise.all([worker.close(), queue.close()]);
  const isLoopRunning = isRunning(where.pid);
  console.log(JSON.stringify({ isLoopRunning, crash, isMainThread: where.isMainThread, warnings }));
}
