/**
 * Ctrl-C handling: the first requests a graceful stop, the second exits immediately.
 */

import type { CommandContext } from "../command-context.ts";
import { EXIT } from "../exit-codes.ts";
import type { Host } from "../host.ts";

/** An active signal listener. Disposing of it restores default signal handling. */
export interface InterruptWatch extends Disposable {
  /** Fires at the first Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal;
}

export function watchInterrupt(host: Host): InterruptWatch {
  const stopping = new AbortController();
  const end = host.onInterrupt(() => (stopping.signal.aborted ? host.abandon(EXIT.interrupted) : stopping.abort()));
  return { signal: stopping.signal, [Symbol.dispose]: end };
}

/** Resolves on the first signal, and sets the exit code for it. A second signal exits the process immediately. */
export function untilSignal(context: CommandContext): Promise<void> {
  let isInterrupted = false;
  return new Promise((resolve) => {
    context.host.onInterrupt((signal) => {
      if (isInterrupted) return context.host.abandon(EXIT.interrupted);
      isInterrupted = true;
      if (signal === "SIGINT") context.setExitCode(EXIT.interrupted);
      resolve();
    });
  });
}
