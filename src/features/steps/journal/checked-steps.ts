/**
 * Records that a failed clean-up has named the steps that only an operator can check. Nothing can be repeated for
 * them, so the retry that deletes the failure's mark says that this has been done.
 */

import type { Change, StepJournal } from "./journal.ts";
import { FIELD } from "./journal-fields.ts";

/** The change that a clean-up stores when it names such steps. A later commit or cancellation outdates it. */
export function namedMark({ entries }: StepJournal): Change {
  const steps = entries.values().filter(({ commit, skipped, givenUp }) => commit ?? skipped ?? givenUp);
  return [FIELD.commitsNamed, String(steps.reduce((last, { finishedAt = 0 }) => Math.max(last, finishedAt), 0))];
}

export function areStepsChecked(journal: StepJournal): boolean {
  const named = journal.fields.get(FIELD.commitsNamed);
  return named !== undefined && !journal.fields.has(FIELD.cleanUpFailed) && named === namedMark(journal)[1];
}
