/** A user's program that runs one job with history, in a process of its own. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";

const PROGRAM = `
import { defineQueue, Queue, Worker } from "echomq";
const billing = defineQueue(process.argv[1], { jobs: { run: {} }, history: { age: "400d" } });
const worker = new Worker(billing, () => "paid");
const queue = new Queue(billing);
const job = await queue.add("run", {});
await job.result();
await worker.close();
console.log(await queue.getState(job.id));
await queue.close();
`;

/** Resolves with its output once it has exited by itself. */
export function runShortProgram(queue: string, env: Record<string, string>) {
  const options = { cwd: import.meta.dirname, env: { ...process.env, ...env } };
  return promisify(execFile)(process.execPath, ["--input-type=module", "-e", PROGRAM, queue], options);
}
