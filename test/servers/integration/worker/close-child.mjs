/**
 * A program with a queue and workers that exits once they are closed. It uses the built package.
 *
 * Arguments: URL, and the mode: `idle` closes by itself after a moment; `signal` uses `closeOnSignal`; `stuck` also has
 * a handler that never ends; `patient` is `stuck` with a long timeout. It prints `ready` once it handles signals, and
 * finally `left <kinds>` with the resources that keep the process alive.
 */

import { setTimeout as pause } from "node:timers/promises";
import { closeOnSignal, Queue, Worker } from "echomq";

const [url, does] = process.argv.slice(2);
const queue = new Queue("close", { connection: url });
const handler = does === "stuck" || does === "patient" ? () => new Promise(() => {}) : () => pause(300);
const workers = ["close", "close", "other"].map((name) => new Worker(name, handler, { connection: url }));
for (const one of [queue, ...workers]) one.on("error", () => {});

const report = () => {
  // Pipes of the standard streams are the parent's, and reading files is the module loader's; all else would be ours.
  const left = process.getActiveResourcesInfo().filter((kind) => kind !== "PipeWrap" && !kind.startsWith("FSReq"));
  console.log(`left ${left.join(" ")}`);
};

if (does === "idle") {
  await pause(300);
  await Promise.all(workers.map((worker) => worker.close({ timeout: 200 })));
  await queue.close({ timeout: 200 });
  setImmediate(report);
} else {
  await queue.addBulk(Array.from({ length: 4 }, () => ({ name: "step", data: {} })));
  closeOnSignal([queue, ...workers], {
    timeout: does === "stuck" ? "100ms" : "10s",
    onClosed: () => setImmediate(report),
  });
  workers[0].once("active", () => console.log("ready"));
}
