/**
 * Lets an operator record an undo that a dead job still owes.
 *
 * Recording one repeats no other, because the operator may have done that by hand too and be about to record it. Only
 * when nothing else is left does the job run once more, so that a worker ends its clean-up and applies its retention.
 */

import {
  type Change,
  entryChange,
  lastOrderOf,
  releaseFollowersOfUndos,
  type Updates,
  undoOf,
} from "../steps/editing.ts";
import { FIELD, internalName, owesUndo, type StepEntry, type StepJournal } from "../steps/reading.ts";

/** Whether a step's undo may be recorded in a dead job. A repeat is allowed, because a call can die halfway. */
export function mayRecordUndo(journal: StepJournal, step: string): boolean {
  return owesUndo(journal, step) || undoOf(journal, step)?.byOperator === true;
}

/** Updates `journal`, and returns the changes to store. After a forced cancellation, the undo may never have begun. */
export function recordUndo(journal: StepJournal, step: string, now: number): Change[] {
  const name = internalName("undo", step);
  const last = lastOrderOf(journal);
  const stored = journal.entries.get(name);
  const undo: StepEntry<"undo"> =
    stored?.kind === "undo"
      ? stored
      : { kind: "undo", state: "waiting", index: journal.entries.size, after: last, startedAt: now };
  const ended = { state: "completed", order: undo.order ?? last + 1, finishedAt: now, byOperator: true } as const;
  const updates: Updates = new Map([[name, { ...undo, ...ended, dueAt: undefined, stopped: undefined }]]);
  releaseFollowersOfUndos(journal, updates);
  for (const [each, entry] of updates) if (entry !== undefined) journal.entries.set(each, entry);
  return [[FIELD.cleanUpFailed, "1"], ...[...updates].map(([each, entry]) => entryChange(each, entry))];
}

/** Whether a retry of the clean-up would neither repeat work nor dismiss a problem that an operator must check. */
export function isCleanUpSettled(journal: StepJournal): boolean {
  const isOpen = ([name, { inDoubt, undo }]: [string, StepEntry]) =>
    owesUndo(journal, name) || (inDoubt === true && undo !== true);
  const hasOtherCause = journal.fields.has(FIELD.cleanUpProblem) || journal.fields.has(FIELD.commitsNamed);
  return !hasOtherCause && ![...journal.entries].some(isOpen);
}
