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

/** A worker (recognised by `isRunning`), a queue, or any object with a compatible `close`. */
export interface Closable {
  isRunning?(): boolean;
  close(options?: { readonly timeout?: Duration }): Promise<void>;
}

/** Options of {@link closeOnSignal}. */
export interface CloseOnSignalOptions {
  /** How long handlers may take; default 25 s. Keep it below your platform's termination grace period. */
  readonly timeout?: Duration;
  /** Signals to handle. Default `SIGTERM` and `SIGINT`. */
  readonly signals?: readonly `SIG${string}`[];
  /** Called after shutdown with any close errors. Use it to flush logs or exit. */
  readonly onClosed?: (faults: readonly unknown[]) => void;
}

/** A repeat within this many ms is the same signal, forwarded by a launcher such as npm or `node --watch`. */
const FORWARDED_SIGNAL_MS = 1000;

/** Conventional exit codes: 128 plus the signal number. */
const EXIT_CODES: Readonly<Partial<Record<NodeJS.Signals, number>>> = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/**
 * Shuts down gracefully on the first signal. Closes workers first, then queues, so running handlers can still add jobs.
 *
 * @example
 * closeOnSignal([worker, queue], { timeout: "20s" });
 * @returns a function that removes the signal listeners.
 * @throws EchoMQError `invalid_option`, `unknown_option`.
 */
export function closeOnSignal(what: Closable | readonly Closable[], options: CloseOnSignalOptions = {}): () => void {
  assertKnownOptions(options, { owner: "closeOnSignal", known: ["timeout", "signals", "onClosed"] });
  const { signals = ["SIGTERM", "SIGINT"], onClosed } = options;
  const timeoutMs = durationMs(options.timeout ?? WORKER_CLOSE_MS_DEFAULT, "timeout");
  const all = checked(what);
  let firstAt: number | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (firstAt !== undefined && performance.now() - firstAt < FORWARDED_SIGNAL_MS) return;
    if (firstAt !== undefined) process.exit(EXIT_CODES[signal] ?? 1);
    firstAt = performance.now();
    void closeAll(all, timeoutMs).then((faults) => {
      stop();
      onClosed?.(faults);
    });
  };
  const stop = (): void => {
    for (const signal of signals) process.off(signal, onSignal);
  };
  for (const signal of signals) process.on(signal, onSignal);
  return stop;
}

function checked(what: Closable | readonly Closable[]): readonly Closable[] {
  const all = (Array.isArray(what) ? what : [what]) as readonly Closable[];
  for (const one of all as readonly unknown[]) {
    if (typeof (one as { close?: unknown } | null | undefined)?.close === "function") continue;
    throw new EchoMQError("invalid_option", `closeOnSignal closes workers and queues, not ${quote(one)}`);
  }
  return all;
}

/** Returns the close errors. */
async function closeAll(all: readonly Closable[], timeoutMs: number): Promise<unknown[]> {
  const faults: unknown[] = [];
  for (const isWorkers of [true, false]) {
    const some = all.filter((one) => (typeof one.isRunning === "function") === isWorkers);
    // Async, so that a synchronous throw does not prevent closing the others.
    const ends = some.map(async (one) => await one.close({ timeout: timeoutMs }));
    for (const end of await Promise.allSettled(ends)) if (end.status === "rejected") faults.push(end.reason);
  }
  return faults;
}
