/** Detects that an engine has failed permanently, for example because of a wrong password, and reports it. */

import { causeText } from "../../protocol/cause-text.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import type { Engine } from "./engine.ts";
import type { Logger, Ports, Timer } from "./ports.ts";

/** Delay between attempts to open a folder that is unavailable. */
export const FOLDER_RETRY_MS = 250;

/** Whether a folder could not be opened for a reason that passes: another process holds it, or the disk is full. */
export function isFolderUnavailable(error: unknown): boolean {
  return isEchoMQError(error, "folder_in_use") || isEchoMQError(error, "not_stored");
}

/**
 * Calls `listener` at most once. An outage, an unavailable folder and a deliberate close are not fatal.
 *
 * @returns a function that stops watching.
 */
export function onFatalError(engine: Engine, listener: (error: unknown) => void): () => void {
  let isStopped = false;
  let isWaiting = false;
  let retry: Timer | undefined;
  const check = (): void => {
    if (isStopped || isWaiting) return;
    isWaiting = true;
    engine.ready().then(
      () => {
        isWaiting = false;
      },
      (error: unknown) => {
        isWaiting = false;
        if (isStopped || isEchoMQError(error, "closed")) return;
        if (isFolderUnavailable(error)) {
          retry = engine.ports.clock.after(FOLDER_RETRY_MS, check, { background: true });
          return;
        }
        stop();
        listener(error);
      },
    );
  };
  const stopListening = engine.onState((state) => {
    if (state === "down") check();
  });
  const stop = (): void => {
    isStopped = true;
    retry?.cancel();
    stopListening();
  };
  check();
  return stop;
}

/** A long-running object that a fatal error has stopped. */
interface Stopped {
  /** Names it in the log. */
  readonly subject: string;
  readonly logger: Logger;
  readonly ports: Ports;
}

/** Logs a fatal error that the application does not handle, and gives the process a non-zero exit code. */
export function reportUnhandledFatal(error: unknown, { subject, logger, ports }: Stopped): void {
  logger.error(`${subject} stopped after a fatal error: ${causeText(error)}`);
  ports.markFailed?.();
}
