/**
 * The steps that the rerun of a completed workflow has kept (docs/guide/repairing-workflows.md).
 *
 * They belong to a run that succeeded, so the job's death does not undo them: a delivered order is not refunded because
 * its repeated mail has bounced. Only the handler's own rejection, a rollback or an operator can decide that.
 */

import { type Change, counterOf, owesUndo, type StepJournal } from "./journal.ts";
import { FIELD } from "./journal-fields.ts";

/** The change after which the job's death undoes every step. */
export const NONE_KEPT: Change = [FIELD.keptUpTo, ""];

/** Returns the names of the kept steps that have an undo to run. A hook runs at each death all the same. */
export function keptSteps(journal: StepJournal, upTo = counterOf(journal, FIELD.keptUpTo)): string[] {
  return [...journal.entries].flatMap(([name, { order = Infinity, hook }]) =>
    order <= upTo && hook !== true && owesUndo(journal, name) ? [name] : [],
  );
}

/**
 * Returns the mark for a journal that a retry has just changed. A discarded step gives its `order` to a new one, so
 * every later retry lowers the mark to the steps that are left.
 */
export function keptMark(journal: StepJournal): Change {
  const isRerun = journal.fields.get(FIELD.retry) === "completed";
  let upTo = 0;
  for (const name of keptSteps(journal, isRerun ? Number.MAX_SAFE_INTEGER : undefined))
    upTo = Math.max(upTo, journal.entries.get(name)?.order ?? 0);
  return upTo === 0 ? NONE_KEPT : [FIELD.keptUpTo, String(upTo)];
}
