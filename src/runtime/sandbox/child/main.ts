/** The main script of a sandbox process or thread. A process receives its parent's ID as the only argument. */

import { parentPort, Worker as Thread } from "node:worker_threads";
import { nodePorts } from "../../platform/node-ports.ts";
import type { FromSandbox, Load, ToSandbox } from "../messages.ts";
import { packError } from "../packed-error.ts";
import { thisThread } from "../this-thread.ts";
import { JobRunner } from "./job-runner.ts";
import { killGroup } from "./kill-group.ts";
import { loadHandlers } from "./load-handlers.ts";
import { flushOutput, unbufferOutput } from "./output.ts";

let runner: JobRunner | undefined;

function send(message: FromSandbox): void {
  if (parentPort !== null) parentPort.postMessage(message, []);
  // A failed write means that the parent is gone, and "disconnect" follows.
  else process.send?.(message, undefined, undefined, () => {});
}

/** The worker records the error and then kills this sandbox. No job starts in between. */
function reportFatal(error: unknown): void {
  send({ emq: "fatal", error: packError(error), run: runner?.responsibleRun ?? 0 });
  runner = undefined;
}

async function load(message: Load): Promise<void> {
  const handlers = await loadHandlers(message.url);
  runner = new JobRunner(handlers, message, send);
  // Lets an unhandled rejection in the module surface first.
  nodePorts().later(() => send({ emq: "loaded", names: handlers.names }));
}

function receive(message: ToSandbox): void {
  if (message.emq === "load") load(message).catch(reportFatal);
  else if (message.emq === "exit") void flushOutput().then(() => process.exit(0));
  else runner?.receive(message);
}

thisThread().isSandbox = true;
process.on("uncaughtException", reportFatal);
if (parentPort === null) {
  unbufferOutput();
  const options = { workerData: Number(process.argv[2]), execArgv: [], env: {} };
  new Thread(new URL("./watchdog.js", import.meta.url), options).unref();
  // Service managers signal every process, but the worker decides when its jobs stop.
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
  process.on("disconnect", () => {
    // Registered last, so that the module's own exit listeners run first.
    process.on("exit", killGroup).exit(0);
  });
  process.on("message", (message) => receive(message as ToSandbox));
} else parentPort.on("message", receive);
