/**
 * Applies what an operator asked of a journal: a manual retry, or a new end for its sleeps or backoffs.
 *
 * The server only marks the request. The job's next run stores the result, and readers compute the same view.
 */

import { applyToBlock, isBlocked } from "../blocking/block-state.ts";
import { type Change, counterOf, type StepJournal, setFields, updateWaiting } from "../journal/journal.ts";
import { FIELD, type JournalField, OPERATOR_TRY } from "../journal/journal-fields.ts";
import { awaitsRetry, type StepEntry } from "../journal/step-entry.ts";
import { applyOverride, applyRetry } from "./retry-changes.ts";

const RETRY_TIMES_KEPT = 5;

/** Updates `journal`, and returns the changes to store in groups that must each be atomic. */
export function applyOperatorChanges(journal: StepJournal): Change[][] {
  const { fields } = journal;
  const tries = isBlocked(journal) ? countTry(journal) : [];
  if (fields.has(FIELD.retry)) return [...tries, ...applyRetry(journal)];
  if (isBlocked(journal)) return fields.has(FIELD.from) ? [...tries, ...applyOverride(journal)] : tries;
  return [...moveWaits(journal, FIELD.due, isTimed), ...moveWaits(journal, FIELD.backoffEnd, awaitsRetry)];
}

/** Whether an operator can move a step's due time. A wait keeps its timeout, whose end would decide the workflow. */
export function isTimed({ kind }: StepEntry): boolean {
  return kind === "sleep" || kind === "run" || kind === "undo";
}

/** The server times of an operator's latest retries, oldest first, for display. */
export function retryTimesOf({ fields }: StepJournal): number[] {
  return fields.get(FIELD.retriedAt)?.split(" ").map(Number) ?? [];
}

/** Updates `journal`, and returns the change to store. A run that repeats an interrupted one adds nothing. */
export function noteRetryTime(journal: StepJournal, at: number): Change {
  const value = [...new Set([...retryTimesOf(journal), at])].slice(-RETRY_TIMES_KEPT).join(" ");
  journal.fields.set(FIELD.retriedAt, value);
  return [FIELD.retriedAt, value];
}

/** Counts an operator's try of a blocked job, so that every worker sees it. A promotion is no more than such a try. */
function countTry(journal: StepJournal): Change[][] {
  const { fields } = journal;
  const isResumed = fields.get(FIELD.busyAtCalls) === String(OPERATOR_TRY);
  if (!isResumed && ![FIELD.due, FIELD.from, FIELD.retry].some((mark) => fields.has(mark))) return [];
  const used = [FIELD.busyAtCalls, FIELD.due].filter((mark) => fields.delete(mark));
  return [[...applyToBlock(journal, { type: "try_requested" }), ...used.map((mark): Change => [mark, ""])]];
}

/** Gives the waiting steps that `isMoved` selects the due time in `field`, if that is set. */
function moveWaits(journal: StepJournal, field: JournalField, isMoved: (entry: StepEntry) => boolean): Change[][] {
  if (!journal.fields.has(field)) return [];
  const dueAt = counterOf(journal, field);
  const moved = updateWaiting(journal, (entry) => (isMoved(entry) ? { ...entry, dueAt } : entry));
  return [...moved.map((change) => [change]), setFields(journal, [[field, ""]])];
}
