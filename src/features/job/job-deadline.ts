/** The job option `deadline`. */

import { MS_MAX } from "../../core/support/defaults.ts";
import { type Duration, durationMs } from "../../core/support/duration.ts";
import { assertWhole } from "../../core/support/option-check.ts";

/** The reason with which the server cancels a job at its deadline. */
export const DEADLINE_REASON = "deadline exceeded";

/** The reason with which a call step that has missed its deadline cancels its child. The server knows it too. */
export const CALL_DEADLINE_REASON = "its deadline has passed";

/** Whether a cancellation has this reason because time ran out. */
export function isDeadlineReason(reason: string): boolean {
  return reason === DEADLINE_REASON || reason === CALL_DEADLINE_REASON;
}

/** Validates the option and returns it in ms. Throws `invalid_option`. */
export function deadlineMs(deadline: Duration | undefined): number | undefined {
  if (deadline === undefined) return undefined;
  const ms = durationMs(deadline, "deadline");
  assertWhole(ms, "deadline", { min: 1, max: MS_MAX });
  return ms;
}
