/**
 * A worker process that tests kill. It uses the built package, as a user's process would.
 *
 * Arguments: URL, queue, and worker options as JSON, in which `names` limits the job names that it handles. Each step
 * prints one unbuffered line, so the output is complete after a kill:
 *
 * - `ready <id>`: it now handles signals; the worker's ID
 * - `start <job> <token>`: a handler starts; `aborted <job> <token> <code>`: its signal was aborted, and why
 * - `settled <job> <token>`: the server accepted the completion; `failed <job> <token>`: it accepted the failure
 * - `lost <job> <token>`: it accepted neither
 * - `poison <job> <token>`: the hook was called for a job that reached the crash limit
 *
 * A job's data controls its handler: wait for `ms` (ignoring `signal` unless `heed` is set), then `exit` the process,
 * `throw` or return. With the option `holdsJobs`, handlers first wait until the process has received SIGUSR2. With
 * `freezesAt`, it stops itself at that start, until SIGCONT. SIGTERM closes the worker.
 */

import { writeSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Queue, Worker } from "echomq";

const [url, queue, optionsText] = process.argv.slice(2);
const { names, poisonQueue, holdsJobs, freezesAt, ...options } = JSON.parse(optionsText);
const print = (...words) => writeSync(1, `${words.join(" ")}\n`);
const released = holdsJobs ? new Promise((resolve) => process.on("SIGUSR2", resolve)) : undefined;

let starts = 0;

const run = async (job, { token, signal }) => {
  signal.addEventListener("abort", () => print("aborted", job.id, token, signal.reason.code));
  print("start", job.id, token);
  if (++starts === freezesAt) process.kill(process.pid, "SIGSTOP");
  if (holdsJobs) await released;
  await pause(job.data.ms ?? 0, undefined, job.data.does === "heed" ? { signal } : {});
  if (job.data.does === "exit") process.exit(1);
  if (job.data.does === "throw") throw new Error("asked to");
};

const handler = names === undefined ? run : Object.fromEntries(names.map((name) => [name, run]));
const poisoned = poisonQueue === undefined ? undefined : new Queue(poisonQueue, { connection: url });
const onPoison = async (job) => {
  await poisoned.add(job.name, job.data);
  print("poison", job.id, job.attempts);
};

const worker = new Worker(queue, handler, {
  connection: url,
  concurrency: 10,
  heartbeatInterval: 100,
  // A job may be in the hands of every process that is killed; that must not count as its own fault.
  crashLimit: 100,
  ...(poisoned === undefined ? {} : { onPoison }),
  ...options,
});
worker.on("completed", (job) => print("settled", job.id, job.token));
worker.on("failed", (job) => print("failed", job.id, job.token));
worker.on("lease-lost", (job, { id }) => print("lost", id, job?.token ?? 0));
worker.on("error", () => {});
process.on("SIGTERM", () => void worker.close().then(() => process.exit(0)));
print("ready", worker.id);
