/** The main script of a sandbox process or thread. A process receives its parent's ID as the only argument. */

import { parentPort } from "node:worker_threads";
import { flushTelemetry } from "../../platform/flush-telemetry.ts";
import { nodePorts } from "../../platform/node-ports.ts";
import type { FromSandbox, Load, ToSandbox } from "../messages.ts";
import { packError } from "../packed-error.ts";
import { thisThread } from "../this-thread.ts";
import { followParent } from "./follow-parent.ts";
import { JobRunner } from "./job-runner.ts";
import { loadHandlers } from "./load-handlers.ts";
import { unbuffered, unbufferOutput } from "./output.ts";
import { windDown } from "./wind-down.ts";

let runner: JobRunner | undefined;
let onExit: (() => unknown) | undefined;
let windingDown: Promise<void> | undefined;
let hasCrashed = false;

function send(message: FromSandbox): void {
  // After a crash the sandbox must not look ready, and its job must not complete.
  if (hasCrashed && (message.emq === "done" || message.emq === "loaded")) return;
  if (parentPort !== null) parentPort.postMessage(message, []);
  else if (message.emq === "call" || message.emq === "started") unbuffered(() => sendToParent(message));
  else sendToParent(message);
}

/** A failed write means that the parent is gone, and "disconnect" follows. */
function sendToParent(message: FromSandbox): void {
  process.send?.(message, undefined, undefined, () => {});
}

function afterWindDown(action: () => void): void {
  windingDown ??= windDown(onExit);
  void windingDown.then(action);
}

/**
 * The worker records the error and then kills this sandbox. The report comes last, so that the job is not retried while
 * its handler may still be running here.
 */
function reportFatal(error: unknown): void {
  if (hasCrashed) return;
  hasCrashed = true;
  const fatal = { emq: "fatal", error: packError(error), run: runner?.responsibleRun ?? 0 } as const;
  afterWindDown(() => {
    runner?.releaseHeld();
    send(fatal);
  });
}

async function load(message: Load): Promise<void> {
  const exports = await loadHandlers(message.url, message.queue);
  onExit = exports.onExit;
  runner = new JobRunner(exports.handlers, message, send);
  // Lets an unhandled rejection in the module surface first.
  nodePorts().later(() => send({ emq: "loaded", names: exports.handlers.names }));
}

function receive(message: ToSandbox): void {
  if (message.emq === "load") load(message).catch(reportFatal);
  else if (message.emq === "exit") afterWindDown(() => process.exit(0));
  else if (!hasCrashed || message.emq !== "run") runner?.receive(message);
  // A kill follows if the handler ignores its signal.
  if (message.emq === "abort") void flushTelemetry();
}

thisThread().isSandbox = true;
process.on("uncaughtException", reportFatal);
process.on("exit", () => {
  runner?.releaseHeld();
  // The event loop has ended, so only a synchronous exporter gets its spans. To wait for others, `process.exit` would
  // have to return or throw, and the handler could then run on.
  if (windingDown === undefined) void flushTelemetry();
});
// Node.js turns a rejection that nothing listens for into an uncaught exception. Bun exits without an event.
if ("bun" in process.versions)
  process.on("unhandledRejection", (error) => process.listenerCount("unhandledRejection") > 1 || reportFatal(error));
if (parentPort === null) {
  unbufferOutput();
  followParent();
  process.on("message", (message) => receive(message as ToSandbox));
} else parentPort.on("message", receive);
