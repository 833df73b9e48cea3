/**
 * Starts a child process or a worker thread, behind one interface.
 *
 * `fork` and `Worker` are not imported, because Turbopack would try to bundle their script and fail the build.
 */

import { existsSync } from "node:fs";
import type { Socket } from "node:net";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Timer } from "../../core/engine/ports.ts";
import { loggedHeadline } from "../../core/support/logged-error.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../platform/node-ports.ts";
import { forwardOutput } from "./forward-output.ts";
import type { FromSandbox, ToSandbox } from "./messages.ts";
import { inheritedFlags, withHeapLimit } from "./node-flags.ts";
import type { SandboxSettings } from "./sandbox-options.ts";

/** A running process or thread. */
export interface Launched {
  /** Throws only if the message cannot be cloned. */
  send(message: ToSandbox): void;
  kill(): void;
}

/** Events of a process or thread. */
export interface LaunchListener {
  readonly onMessage: (message: FromSandbox | null) => void;
  /** Called once. `how` completes the sentence "The sandbox ...". */
  readonly onExit: (how: string) => void;
}

/** How long to wait for an exited process's pipes, which a detached subprocess may hold open. */
const DRAIN_MS_MAX = 1000;

/** Bun has no heap limit for a process or a thread. */
export function canLimitHeap(): boolean {
  return !("bun" in process.versions);
}

/** On Deno, `terminate()` does not stop a thread that is in a loop. */
export function canKillThread(): boolean {
  return !("deno" in process.versions);
}

/** Starts the sandbox's main script. A thread that could not be killed gets a process of its own. */
export function launch(settings: SandboxSettings, listener: LaunchListener): Launched {
  const needsProcess = settings.mode === "process" || !canKillThread();
  return needsProcess ? launchProcess(settings, listener) : launchThread(settings, listener);
}

function launchProcess(settings: SandboxSettings, { onMessage, onExit }: LaunchListener): Launched {
  const { execArgv = inheritedFlags(process.execArgv), heapLimitMb } = settings;
  const { fork } = process.getBuiltinModule("node:child_process");
  const isHost = settings.mode === "thread";
  const args = [process.pid, ...(isHost && heapLimitMb !== undefined ? [heapLimitMb] : [])];
  const child = fork(childScript(isHost ? "thread-host.js" : "main.js"), args.map(String), {
    ...withHeapLimit(execArgv, process.env, heapLimitMb),
    // Its own process group lets its subprocesses end with it, and keeps Ctrl-C away from them.
    detached: process.platform !== "win32",
    serialization: "advanced",
    // A terminal is shared, so that the handler keeps its colours.
    stdio: ["ignore", process.stdout.isTTY ? "inherit" : "pipe", process.stderr.isTTY ? "inherit" : "pipe", "ipc"],
  });
  let failure: string | undefined;
  child.on("message", (message) => onMessage(message as FromSandbox));
  child.on("error", (error) => {
    // Otherwise a write to a dying child failed, and its exit status is the better reason.
    if (child.pid === undefined) failure = `could not start: ${error.message}`;
  });
  if (child.stdout) forwardOutput(child.stdout, process.stdout);
  if (child.stderr) forwardOutput(child.stderr, process.stderr);
  let drainTimer: Timer | undefined;
  const report = (code: number | null, signal: string | null): void => {
    drainTimer?.cancel();
    child.off("close", report);
    for (const pipe of [child.stdout, child.stderr]) if (pipe?.destroyed === false) (pipe as Socket).unref();
    const hint = signal === "SIGABRT" || signal === "SIGKILL" ? " and may have run out of memory" : "";
    onExit(failure ?? (signal === null ? `exited with code ${code}` : `was killed by ${signal}${hint}`));
  };
  child.on("exit", (code, signal) => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch {
      // The group is empty, or this is Windows.
    }
    drainTimer = nodePorts().clock.after(DRAIN_MS_MAX, () => report(code, signal));
  });
  child.on("close", report);
  return {
    send(message) {
      if (child.connected) child.send(message);
    },
    kill: () => void child.kill("SIGKILL"),
  };
}

function launchThread(settings: SandboxSettings, { onMessage, onExit }: LaunchListener): Launched {
  const { execArgv = inheritedFlags(process.execArgv), heapLimitMb } = settings;
  // A thread can inherit process-wide flags, but rejects them in an explicit list. It cannot inherit --input-type.
  const inherits = settings.execArgv === undefined && !process.execArgv.some((flag) => flag.startsWith("--input-type"));
  const { Worker: Thread } = process.getBuiltinModule("node:worker_threads");
  const thread = new Thread(childScript("main.js"), {
    ...(inherits ? {} : { execArgv: [...execArgv] }),
    resourceLimits: heapLimitMb === undefined ? {} : { maxOldGenerationSizeMb: heapLimitMb },
    stdout: true,
    stderr: true,
  });
  forwardOutput(thread.stdout, process.stdout);
  forwardOutput(thread.stderr, process.stderr);
  let failure: string | undefined;
  thread.on("message", onMessage);
  thread.on("error", (error) => {
    failure = `failed: ${loggedHeadline(error)}`;
  });
  thread.on("exit", (code) => onExit(failure ?? `exited with code ${code}`));
  return { send: (message) => thread.postMessage(message, []), kill: () => void thread.terminate() };
}

/** Avoids `new URL`, which bundlers follow. An application's bundle may have no module URL at all. */
function childScript(name: string): string {
  try {
    const script = join(dirname(fileURLToPath(import.meta.url)), "child", name);
    if (existsSync(script)) return script;
  } catch {
    // Inside `try`, esbuild does not warn that a CommonJS bundle has no module URL.
  }
  throw new EchoMQError("unsupported", "Sandboxes need EchoMQ's own files. Mark echomq as external in your bundler.");
}
