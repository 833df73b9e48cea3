/** Tells the steps that wait for a retry from those that merely wait. */

import type { StepEntry } from "./journal.ts";

/** Whether a step or an undo waits because its latest attempt has failed. */
export function awaitsRetry({ kind, state, failed = 0, limiter, postponed }: StepEntry): boolean {
  const isFunction = kind === "run" || kind === "undo";
  return isFunction && state === "waiting" && failed > 0 && limiter === undefined && postponed !== true;
}
