/**
 * Both sides of a sandbox in this thread, on virtual time. Stand-ins take the place of child processes and threads,
 * and copy each message as the real channel does.
 */

import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { PassThrough } from "node:stream";
import { onTestFinished, vi } from "vitest";
import { HandlerTable } from "../../../../src/features/worker/handler/handler-table.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import type { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { JobRunner } from "../../../../src/runtime/sandbox/child/job-runner.ts";
import type { FromSandbox, Load, ToSandbox } from "../../../../src/runtime/sandbox/messages.ts";
import { packError } from "../../../../src/runtime/sandbox/packed-error.ts";
import { SandboxHost } from "../../../../src/runtime/sandbox/sandbox-host.ts";
import type { SandboxOptions } from "../../../../src/runtime/sandbox/sandbox-options.ts";
import { watchedWorker } from "../../features/worker/watched-worker.ts";

export const MODULE = "file:///app/handlers.js";

/** What the next sandbox finds: handlers, a module that throws, or one that never finishes loading. */
type Module = Handler | Record<string, Handler> | Error | "hangs";

const pipe = () => Object.assign(new PassThrough(), { unref: vi.fn() });

/** The members of a child process and of a thread that a worker uses. */
export class SimulatedChild extends EventEmitter {
  /** No system has a process with this ID. */
  pid: number | undefined = 2 ** 30;
  connected = true;
  stdout: ReturnType<typeof pipe> | null = pipe();
  stderr: ReturnType<typeof pipe> | null = pipe();
  /** A blocked sandbox handles no messages. */
  isBlocked = false;
  /** The signal of the first kill, or `terminate` for a thread. */
  killedBy: string | undefined;
  runner: JobRunner | undefined;
  readonly received: ToSandbox[] = [];
  /** The arguments of `fork`, or of a thread's constructor. */
  readonly launchedWith: unknown[];
  readonly #clock: VirtualClock;
  readonly #module: Module;

  constructor(clock: VirtualClock, module: Module, launchedWith: unknown[]) {
    super();
    this.#clock = clock;
    this.#module = module;
    this.launchedWith = launchedWith;
  }

  get runCount(): number {
    return this.received.filter(({ emq }) => emq === "run").length;
  }

  send(message: ToSandbox): void {
    const copy = structuredClone(message);
    this.received.push(copy);
    this.#clock.later(() => this.#receive(copy));
  }

  postMessage(message: ToSandbox): void {
    this.send(message);
  }

  kill(signal: string): void {
    if (this.connected) this.killedBy ??= signal;
    this.exit(null, signal);
  }

  terminate(): void {
    this.kill("terminate");
  }

  /** Sends a message to the worker. */
  report(message: FromSandbox): void {
    const copy = structuredClone(message);
    if (this.connected) this.#clock.later(() => this.emit("message", copy));
  }

  /** Reports an uncaught error of this run. */
  crash(error: Error, run: number): void {
    this.report({ emq: "fatal", error: packError(error), run });
  }

  exit(code: number | null, signal: string | null = null): void {
    const wasConnected = this.connected;
    this.connected = false;
    this.#clock.later(() => {
      if (wasConnected) for (const event of ["exit", "close"]) this.emit(event, code, signal);
    });
  }

  #receive(message: ToSandbox): void {
    if (!this.connected || this.isBlocked) return;
    if (message.emq === "load") this.#load(message);
    else if (message.emq === "exit") this.exit(0);
    else this.runner?.receive(message);
  }

  #load(message: Load): void {
    if (this.#module === "hangs") return;
    if (this.#module instanceof Error) return this.crash(this.#module, 0);
    const handlers = new HandlerTable(this.#module);
    // The runner keeps the `setImmediate` that it finds, and the virtual clock must know of its pending work.
    const { setImmediate } = globalThis;
    Object.assign(globalThis, { setImmediate: (action: () => void) => this.#clock.later(action) });
    try {
      this.runner = new JobRunner(handlers, message, (sent) => this.report(sent));
    } finally {
      Object.assign(globalThis, { setImmediate });
    }
    this.report({ emq: "loaded", names: handlers.names });
  }
}

/** Replaces processes, threads and the real clock until the test ends. */
export function simulatedPlatform(module: Module = "hangs") {
  const stores = vi.spyOn(AsyncLocalStorage.prototype, "enterWith");
  const kill = vi.spyOn(process, "kill").mockReturnValue(true);
  onTestFinished(() => {
    // Each store that stays enabled slows down every promise in this thread.
    for (const store of stores.mock.contexts) (store as AsyncLocalStorage<unknown>).disable();
    vi.restoreAllMocks();
  });
  if (process.env["ECHOMQ_BUILT"] !== "1") pretendScriptsAreBuilt();
  const parts = watchedWorker({ attempts: 1, removeOnComplete: false });
  const { clock } = parts.world.ports;
  vi.spyOn(nodePorts().clock, "now").mockImplementation(() => clock.now());
  vi.spyOn(nodePorts().clock, "after").mockImplementation((...timer) => clock.after(...timer));
  const deployed = { module };
  const children: SimulatedChild[] = [];
  let onLaunch = () => {};
  const firstLaunch = new Promise<void>((resolve) => {
    onLaunch = resolve;
  });
  function start(...args: unknown[]): SimulatedChild {
    const child = new SimulatedChild(clock, deployed.module, args);
    children.push(child);
    onLaunch();
    return child;
  }
  const standIns: Record<string, object> = {
    "node:child_process": { fork: start },
    "node:worker_threads": { Worker: start },
  };
  const builtIn = process.getBuiltinModule.bind(process);
  vi.spyOn(process, "getBuiltinModule").mockImplementation((name: string) => standIns[name] ?? builtIn(name));
  return { ...parts, kill, deployed, children, firstLaunch };
}

/** The scripts of a sandbox exist only in the build, and not beside the source. */
function pretendScriptsAreBuilt(): void {
  const { existsSync } = fs;
  fs.existsSync = (path) => /child.(?:main|thread-host)\.js$/.test(String(path)) || existsSync(path);
  syncBuiltinESMExports();
  onTestFinished(() => {
    fs.existsSync = existsSync;
    syncBuiltinESMExports();
  });
}

/** Starts a worker whose sandboxes load `module`, and resolves once the first has done what it can. */
export async function sandboxedWorker(
  module: Module,
  { sandbox = {}, ...options }: WorkerOptions & { readonly sandbox?: SandboxOptions } = {},
) {
  const parts = simulatedPlatform(module);
  const { world, queue, children } = parts;
  const worker = parts.start(new SandboxHost(MODULE, sandbox) as never, options);
  const results: unknown[] = [];
  const errors: unknown[] = [];
  worker.on("completed", (_job, result) => results.push(result));
  worker.on("failed", (_job, error) => errors.push(error)).on("error", (error) => errors.push(error));
  await parts.firstLaunch;
  await world.settle();
  return {
    ...parts,
    worker,
    results,
    errors,
    first: children[0]!,
    liveCount: () => children.filter(({ connected }) => connected).length,
    /** Adds a job, and lets it get as far as it can without time passing. */
    add: async (name: string, data: unknown = {}, jobOptions: Parameters<typeof queue.add>[2] = {}) => {
      const { id } = await queue.add(name, data, jobOptions);
      await world.settle();
      return id;
    },
  };
}

/** Makes the process look like that of another runtime until the test ends. */
export function pretendRuntime(name: "bun" | "deno"): void {
  Object.defineProperty(process.versions, name, { value: "1.0.0", configurable: true });
  onTestFinished(() => void Reflect.deleteProperty(process.versions, name));
}
