/**
 * Tells whether a commit that a cancellation has skipped may have been owed.
 *
 * A payout that follows an undone reservation is not owed, but a bill in a `finally` block is. Both look the same in
 * the journal. So once the undos have succeeded, a probe replays the handler with the cancellation in place of the
 * outcome that led to the commit. No step starts in that replay. If the handler ends without calling the commit, a
 * slightly earlier cancellation would have skipped it too. In every other case, the clean-up names it.
 */

import type { RunParts } from "../execution/run-parts.ts";
import { endedByCancel, isOver, owesUndo, type StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import type { Ending } from "../state/step-call.ts";
import { isQuiet, restartTimeout, untilCollected } from "./run-phases.ts";

/** The shielded commits that did not start, because the job was cancelled. */
export function skippedCommits({ entries }: StepJournal): [string, StepEntry][] {
  return [...entries].filter(([, entry]) => entry.skipped === true && endedByCancel(entry));
}

/** Whether the job has been undone, and each skipped commit was called directly after a step that succeeded. */
export function canProbe(journal: StepJournal): boolean {
  const causes = causesOf(journal);
  if (causes.size === 0 || causes.has(0) || !isOver(journal)) return false;
  return journal.entries.entries().every(([name, { state, order, after, delayed, staggered }]) => {
    if (causes.has(after) && (delayed === true || staggered === true)) return false;
    return !owesUndo(journal, name) && !(causes.has(order) && (state === "failed" || state === "cancelled"));
  });
}

/** Makes this replay a probe. Returns whether the handler has ended without calling a skipped commit. */
export async function probe(run: RunParts, handlerEnding: () => Ending | undefined): Promise<boolean> {
  const { journal } = run.ledger;
  const { cancel, position } = run.state;
  const skipped = skippedCommits(journal);
  const isCalled = () => skipped.some(([name]) => !position.uncalled.has(name));
  const hasEnded = () => handlerEnding() !== undefined && isQuiet(run);
  cancel.probed = causesOf(journal);
  restartTimeout(run);
  await untilCollected(run, () => isCalled() || hasEnded() || (isQuiet(run) && run.open.hasHeld));
  // A handler that fails before it gets there has shown nothing.
  return hasEnded() && cancel.order !== undefined && !isCalled();
}

/** The outcomes after which the skipped commits were called. */
function causesOf(journal: StepJournal): Set<number | undefined> {
  return new Set(skippedCommits(journal).map(([, { after }]) => after));
}
