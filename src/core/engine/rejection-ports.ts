/**
 * The port for unhandled rejections.
 *
 * A step's error also rejects the promises of `async` functions and combinators that a handler has started and will
 * await later. Those are native promises, which cannot be marked as handled, and Node.js would end the process.
 */

import type { Ports } from "./ports.ts";

type Listener = (reason: unknown) => void;

/** Browsers have no `process`, and only log an unhandled rejection. */
interface Platform {
  readonly process?: {
    on?(event: "unhandledRejection", listener: Listener): unknown;
    off(event: "unhandledRejection", listener: Listener): unknown;
    listenerCount(event: "unhandledRejection"): number;
  };
}

const tolerated = new Set<unknown>();
/** Other rejections that only this module's listener has heard. */
const others: Error[] = [];

/** Keeps `error` from ending the process as an unhandled rejection during this turn of the event loop. */
export function tolerateRejection(error: unknown, ports: Pick<Ports, "later">): void {
  const { process } = globalThis as Platform;
  if (process?.on === undefined) return;
  const isListening = tolerated.size > 0;
  tolerated.add(error);
  if (isListening) return;
  const listener: Listener = (reason) => {
    const isOurs = tolerated.has(reason) || tolerated.has((reason as { cause?: unknown } | undefined)?.cause);
    if (!isOurs && process.listenerCount("unhandledRejection") === 1) others.push(reason as Error);
  };
  process.on("unhandledRejection", listener);
  ports.later(() => {
    process.off("unhandledRejection", listener);
    tolerated.clear();
    // Without the listener, these get the treatment that they would have had.
    for (const reason of others.splice(0)) void Promise.reject(reason);
  });
}
