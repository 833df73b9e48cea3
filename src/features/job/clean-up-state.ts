/**
 * Reads the `clean_up` field of a job hash.
 */

import { CLEAN_UP_DECLARED, CLEAN_UP_FAILED_PREFIX, CRASHED_ERROR } from "../../protocol/shared-values.ts";

/** How far a job's clean-up is. */
export type CleanUpState = "running" | "done" | "failed";

/** A job that died with undos still to run, as after a forced cancellation, has a failed clean-up. */
export function cleanUpOf(state: string | undefined, field: string | undefined): CleanUpState | undefined {
  if (field === undefined) return undefined;
  if (state === "dead") return field === "done" ? "done" : "failed";
  return field === CLEAN_UP_DECLARED || state === "completed" ? undefined : "running";
}

const CRASH = new RegExp(`^(?:${CLEAN_UP_FAILED_PREFIX}(?:.*\\nThe job ended because of: )?)?${CRASHED_ERROR}$`, "s");

/** Whether a `lastError` says that the job reached the crash limit, before or during its clean-up. */
export function isCrashError(error: string | undefined): boolean {
  return CRASH.test(error ?? "");
}
