/**
 * A process that tests kill, with a worker and its flow relay on each of several queues. It uses the built package.
 *
 * Arguments: URL, queue names as JSON. Each step prints one unbuffered line, so the output is complete after a kill:
 *
 * - `ready`
 * - `start <queue> <job> <token>`: a handler starts
 * - `end <queue> <job> <token>`: the server stored the outcome
 *
 * A job's data controls its handler: wait for `ms`, add the children of each of its `stages` and wait for them if the
 * stage requires it, then fail permanently if `fails` is set.
 */

import { writeSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { UnrecoverableError, Worker } from "echomq";

const [url, queuesText] = process.argv.slice(2);
const print = (...words) => writeSync(1, `${words.join(" ")}\n`);

for (const queue of JSON.parse(queuesText)) {
  const run = async ({ id, token, data: { ms, stages, fails } }, { children }) => {
    print("start", queue, id, token);
    await pause(ms);
    for (const { how, literals } of stages) {
      if (how === "run") await children.run(literals);
      else await children.add(literals);
      if (how === "add-wait") await children.wait();
    }
    if (fails) throw new UnrecoverableError("drawn to fail");
  };
  const worker = new Worker(queue, run, {
    connection: url,
    concurrency: 4,
    lease: 1000,
    heartbeatInterval: 200,
    // Nothing that a killed process, or a busy machine, does to a job is its own fault.
    attempts: 1000,
    backoff: 20,
    crashLimit: 1000,
    removeOnComplete: false,
    removeOnFail: false,
  });
  const end = ({ id, token }) => print("end", queue, id, token);
  worker.on("completed", end);
  worker.on("failed", (job, _error, outcome) => (outcome === "dead" ? end(job) : undefined));
  worker.on("error", () => {});
}
print("ready");
