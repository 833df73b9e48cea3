/** Tells whether a retry would go on with work that the handler may have reversed, as with a refund in `catch`. */

import { cancelSetbacks, latest, type Named, NEVER, repeatsCleanUp, type Setback } from "../../steps/editing.ts";
import { FIELD, mayHaveRolledBack, type StepJournal } from "../../steps/reading.ts";

/** The kinds of step that have an effect outside the job. */
const WORK_KINDS = ["run", "call", "children"];

/**
 * Whether the retry of a dead job keeps work from before a failure or a cancellation, although the handler did further
 * work after that. `before` and `after` are the journal without and with the retry applied.
 */
export function keepsReversedWork(before: StepJournal, after: StepJournal): boolean {
  if (repeatsCleanUp(before) || !mayHaveRolledBack(before)) return false;
  const steps = [...before.entries];
  const work = steps.filter(([, { state, kind }]) => state === "completed" && WORK_KINDS.includes(kind));
  const lastWork = latest("after", work);
  const firstKept = firstCall(work.filter(([name]) => after.entries.has(name)));
  const firstRedone = firstCall(work.filter(([name]) => !after.entries.has(name)));
  const failures = steps.flatMap(([name, { state, order = 0 }]) => (state === "failed" ? [{ name, order }] : []));
  // A `fromStep` among the earlier steps says what was reversed, and one among the later steps leaves the setback in
  // place. One at the step that was stopped is no better than none.
  const isChosen = ({ name, order }: Setback) =>
    before.fields.has(FIELD.from) &&
    (firstRedone < order || after.entries.get(name)?.state === before.entries.get(name)?.state);
  return [...failures, ...cancelSetbacks(before)].some(
    (setback) => firstKept < setback.order && setback.order <= lastWork && !isChosen(setback),
  );
}

function firstCall(steps: readonly Named[]): number {
  return steps.reduce((first, [, { after }]) => Math.min(first, after), NEVER);
}
