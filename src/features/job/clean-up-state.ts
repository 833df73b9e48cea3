/**
 * Reads the `clean_up` field of a job hash.
 */

import { CLEAN_UP_DECLARED } from "../../protocol/shared-values.ts";

/** How far a job's clean-up is. */
export type CleanUpState = "running" | "done" | "failed";

/** A job that died with undos still to run, as after a forced cancellation, has a failed clean-up. */
export function cleanUpOf(state: string | undefined, field: string | undefined): CleanUpState | undefined {
  if (field === undefined) return undefined;
  if (state === "dead") return field === "done" ? "done" : "failed";
  return field === CLEAN_UP_DECLARED || state === "completed" ? undefined : "running";
}
