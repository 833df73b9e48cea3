/**
 * Applies what an operator asked of a journal: a manual retry, or a new end for its sleeps or backoffs.
 *
 * The server only marks the request. The job's next run stores the result, and readers compute the same view.
 */

import { type Change, counterOf, entryChange, type Journal, type StepEntry } from "../../steps/journal/journal.ts";
import { FIELD, type JournalField } from "../../steps/journal/journal-fields.ts";
import { awaitsRetry } from "../../steps/journal/step-retry.ts";
import { applyOverride, applyRetry } from "./retry-changes.ts";

const RETRY_TIMES_KEPT = 5;

/** Updates `journal`, and returns the changes to store in groups that must each be atomic. */
export function applyOperatorChanges(journal: Journal): Change[][] {
  const { fields } = journal;
  const tries = fields.has(FIELD.blocked) ? countTry(journal) : [];
  if (fields.has(FIELD.retry)) return [...tries, ...applyRetry(journal)];
  if (fields.has(FIELD.blocked)) return fields.has(FIELD.from) ? [...tries, ...applyOverride(journal)] : tries;
  // A wait keeps its timeout, because ending it would decide the workflow.
  const isTimed = ({ kind }: StepEntry) => kind === "sleep" || kind === "run" || kind === "undo";
  return [...moveWaits(journal, FIELD.due, isTimed), ...moveWaits(journal, FIELD.backoffEnd, awaitsRetry)];
}

/** The server times of an operator's latest retries, oldest first, for display. */
export function retryTimesOf({ fields }: Journal): number[] {
  return fields.get(FIELD.retriedAt)?.split(" ").map(Number) ?? [];
}

/** Updates `journal`, and returns the change to store. A run that repeats an interrupted one adds nothing. */
export function noteRetryTime(journal: Journal, at: number): Change {
  const value = [...new Set([...retryTimesOf(journal), at])].slice(-RETRY_TIMES_KEPT).join(" ");
  journal.fields.set(FIELD.retriedAt, value);
  return [FIELD.retriedAt, value];
}

/** Counts an operator's try of a blocked job, so that every worker sees it. A promotion is no more than such a try. */
function countTry(journal: Journal): Change[][] {
  const { fields } = journal;
  if (fields.get(FIELD.busy) !== "0" && ![FIELD.due, FIELD.from, FIELD.retry].some((mark) => fields.has(mark)))
    return [];
  const tries = String(counterOf(journal, FIELD.operatorTries) + 1);
  fields.set(FIELD.operatorTries, tries);
  const used = [FIELD.busy, FIELD.due].filter((mark) => fields.delete(mark));
  return [[[FIELD.operatorTries, tries], ...used.map((mark): Change => [mark, ""])]];
}

/** Gives the waiting steps that `isMoved` selects the due time in `field`, if that is set. */
function moveWaits(journal: Journal, field: JournalField, isMoved: (entry: StepEntry) => boolean): Change[][] {
  if (!journal.fields.has(field)) return [];
  const dueAt = counterOf(journal, field);
  const groups: Change[][] = [];
  for (const [name, entry] of journal.entries) {
    if (entry.state !== "waiting" || !isMoved(entry)) continue;
    journal.entries.set(name, { ...entry, dueAt });
    groups.push([entryChange(name, { ...entry, dueAt })]);
  }
  journal.fields.delete(field);
  return [...groups, [[field, ""]]];
}
