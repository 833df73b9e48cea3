/**
 * Listens for shutdown signals. Ctrl-C reaches a whole process group, and launchers such as npm or `node --watch` also
 * forward it, so one request can arrive twice.
 */

import { nodePorts } from "./node-ports.ts";

/** A repeat within this many ms of the first signal is the same request. */
const FORWARDED_SIGNAL_MS = 1000;

/** Calls `listener` for each signal but a forwarded copy of the first. Returns a function that stops listening. */
export function onShutdownSignal<Signal extends string>(
  signals: readonly Signal[],
  listener: (signal: Signal) => void,
): () => void {
  let hasSignal = false;
  let isCopy = false;
  const onSignal = (signal: Signal): void => {
    if (isCopy) return;
    if (!hasSignal) {
      hasSignal = true;
      isCopy = true;
      // If the caller stops listening at once, the copy would kill the process during its cleanup.
      const stopIgnoring = listen(signals, ignore);
      const endWindow = (): void => {
        isCopy = false;
        stopIgnoring();
      };
      nodePorts().clock.after(FORWARDED_SIGNAL_MS, endWindow, { background: true });
    }
    listener(signal);
  };
  return listen(signals, onSignal);
}

function ignore(): void {}

function listen<Signal extends string>(signals: readonly Signal[], listener: (signal: Signal) => void): () => void {
  for (const signal of signals) process.on(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}
