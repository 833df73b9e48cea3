/** Notes when an operator retried a job, for display. */

import type { Change, Journal } from "../../steps/journal/journal.ts";
import { FIELD } from "../../steps/journal/journal-fields.ts";

const TIMES_KEPT = 5;

/** The server times of the latest retries, oldest first. */
export function retryTimesOf({ fields }: Journal): number[] {
  return fields.get(FIELD.retriedAt)?.split(" ").map(Number) ?? [];
}

/** Updates `journal`, and returns the change to store. A run that repeats an interrupted one adds nothing. */
export function noteRetryTime(journal: Journal, at: number): Change {
  const value = [...new Set([...retryTimesOf(journal), at])].slice(-TIMES_KEPT).join(" ");
  journal.fields.set(FIELD.retriedAt, value);
  return [FIELD.retriedAt, value];
}
