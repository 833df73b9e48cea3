/**
 * Graceful shutdown on process signals.
 *
 * The first signal closes everything under one deadline and lets the process exit naturally. A second signal, a second
 * or more later, exits immediately; jobs in flight run again when their leases expire.
 */

import { WORKER_CLOSE_MS_DEFAULT } from "../../core/support/defaults.ts";
import { type Duration, durationMs } from "../../core/support/duration.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { nodePorts } from "./node-ports.ts";
import { type DrainedServer, ServerDrain } from "./server-drain.ts";
import { onShutdownSignal } from "./shutdown-signals.ts";

/** A worker (recognised by `isRunning`), a queue, or any object with a compatible `close`. */
export interface Closable {
  isRunning?(): boolean;
  close(options?: { readonly timeout?: Duration }): Promise<void>;
}

/** A server of `node:http`, `node:https`, `node:http2` or `node:net`. */
export interface ClosableServer {
  readonly listening: boolean;
  close(onClosed?: () => void): unknown;
  closeAllConnections?(): void;
}

/** Options of {@link closeOnSignal}. */
export interface CloseOnSignalOptions {
  /** The total time for closing; default 25 s. Keep it below your platform's termination grace period. */
  readonly timeout?: Duration;
  /** Signals to handle. Default `SIGTERM` and `SIGINT`. */
  readonly signals?: readonly `SIG${string}`[];
  /** Called after shutdown with any close errors. Use it to flush logs or exit. */
  readonly onClosed?: (faults: readonly unknown[]) => void;
}

/** Time that queues get even if the workers used the whole timeout, to send the adds of the last handlers. */
const QUEUE_CLOSE_MS_MIN = 1000;

/** Conventional exit codes: 128 plus the signal number. */
const EXIT_CODES: Readonly<Partial<Record<string, number>>> = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/**
 * Shuts down gracefully on the first signal. Closes workers and servers first, then queues, so running handlers and
 * requests can still add jobs. An HTTP server answers the requests that reach it, and ends its keep-alive connections.
 *
 * @example
 * closeOnSignal([worker, queue], { timeout: "20s" });
 * @returns a function that removes the signal listeners.
 * @throws EchoMQError `invalid_option`, `unknown_option`.
 */
export function closeOnSignal(
  what: Closable | ClosableServer | readonly (Closable | ClosableServer)[],
  options: CloseOnSignalOptions = {},
): () => void {
  assertKnownOptions(options, { owner: "closeOnSignal", known: ["timeout", "signals", "onClosed"] });
  const { signals = ["SIGTERM", "SIGINT"], onClosed } = options;
  const timeoutMs = durationMs(options.timeout ?? WORKER_CLOSE_MS_DEFAULT, "timeout");
  const parts = checked(what);
  const drains = parts.filter(isServer).map((server) => new ServerDrain(server, nodePorts().clock));
  const all = [...parts.filter((one): one is Closable => !isServer(one)), ...drains.map(closableOf)];
  let isClosing = false;
  const stopListening = onShutdownSignal(signals, (signal) => {
    if (isClosing) process.exit(EXIT_CODES[signal] ?? 1);
    isClosing = true;
    void closeAll(all, timeoutMs).then((faults) => {
      stop();
      onClosed?.(faults);
    });
  });
  const stop = (): void => {
    stopListening();
    for (const drain of drains) drain.detach();
  };
  return stop;
}

type Part = Closable | ClosableServer;

function checked(what: Part | readonly Part[]): readonly Part[] {
  const all = (Array.isArray(what) ? what : [what]) as readonly Part[];
  for (const one of all as readonly unknown[]) {
    if (typeof (one as { close?: unknown } | null | undefined)?.close === "function") continue;
    throw new EchoMQError("invalid_option", `closeOnSignal closes workers, queues and servers, not ${quote(one)}`);
  }
  return all;
}

function isServer(one: Part): one is ClosableServer & DrainedServer {
  return "listening" in one && "getConnections" in one;
}

/** A server closes with the workers. */
function closableOf(drain: ServerDrain): Closable {
  return { isRunning: () => true, close: ({ timeout = 0 } = {}) => drain.close(durationMs(timeout, "timeout")) };
}

/** Returns the close errors. */
async function closeAll(all: readonly Closable[], timeoutMs: number): Promise<unknown[]> {
  const faults: unknown[] = [];
  const { clock } = nodePorts();
  const deadlineAt = clock.now() + timeoutMs;
  for (const isWorkers of [true, false]) {
    const leftMs = Math.max(deadlineAt - clock.now(), QUEUE_CLOSE_MS_MIN);
    const timeout = isWorkers ? timeoutMs : Math.min(timeoutMs, leftMs);
    const some = all.filter((one) => (typeof one.isRunning === "function") === isWorkers);
    // Async, so that a synchronous throw does not prevent closing the others.
    const ends = some.map(async (one) => await one.close({ timeout }));
    for (const end of await Promise.allSettled(ends)) if (end.status === "rejected") faults.push(end.reason);
  }
  return faults;
}
