/** Shares one listener among all who watch a signal, because Node.js warns of a leak from the eleventh on. */

import type { SignalLike } from "../../core/support/signal.ts";

const watchers = new WeakMap<SignalLike, Set<() => void>>();

/** Calls `listener` when the signal is aborted, or at once if it is. Returns a function that stops watching. */
export function onAbort(signal: SignalLike | undefined, listener: () => void): () => void {
  if (signal?.aborted === true) listener();
  if (signal === undefined || signal.aborted) return () => {};
  const listeners = watchers.get(signal) ?? new Set();
  if (!watchers.has(signal)) {
    watchers.set(signal, listeners);
    signal.addEventListener("abort", () => {
      for (const each of listeners) each();
    });
  }
  listeners.add(listener);
  return () => void listeners.delete(listener);
}
