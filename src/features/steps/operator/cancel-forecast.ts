/**
 * Says what a cancellation would do to a job's stored steps, with the rules that its next run applies.
 *
 * A journal does not show the code ahead. A shield may still start a commit, which covers earlier steps as usual.
 */

import { asCommitted, isUnprotectedCommit, lastRollbackOf } from "../journal/commits.ts";
import { byStart, hasReturned, needsUndo, owesUndo, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { keptSteps } from "../journal/kept-steps.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { wasRejected } from "../journal/step-errors.ts";
import { applyOperatorChanges } from "../repair/operator-changes.ts";
import { isUndone, undoOf } from "../repair/retry-updates.ts";

/**
 * What becomes of a step's undo, or of a failure hook.
 *
 * - `runs` and `hook`: it is called.
 * - `unless_committed`: it runs unless a commit step that has started returns.
 * - `if_child_completes`: it runs only if its call's child completes before it has stopped.
 * - `kept`: a commit has covered the step, or a rerun has kept it.
 */
export type UndoFate = "runs" | "hook" | "unless_committed" | "if_child_completes" | "kept";

/** Steps are listed latest first. */
export interface CancelForecast {
  readonly undos: readonly { readonly name: string; readonly fate: UndoFate }[];
  /** The commit steps that have not returned, and may have had their effect. */
  readonly inDoubt: readonly { readonly name: string; readonly hasUndo: boolean }[];
  /** The open steps for which the cancellation waits. */
  readonly shielded: readonly string[];
  /** The handler has returned, so the job stops the steps that it has left, and completes. */
  readonly completes: boolean;
}

/** Adds an operator's changes to `journal`, because the job's next run applies them before it is cancelled. */
export function forecastCancel(journal: StepJournal, state: string): CancelForecast {
  applyOperatorChanges(journal);
  const steps = [...journal.entries].sort(([, a], [, b]) => byStart(b, a));
  const open = journal.fields.has(FIELD.dying) ? [] : steps.filter(([, entry]) => entry.state === "waiting");
  // Outside a shield, a function is not called again, but one that is running can ignore its signal.
  const mayReturn = ({ kind, shielded }: StepEntry) => shielded === true || kind === "call" || state === "active";
  const rolledBackAt = lastRollbackOf(journal);
  const commits = open.flatMap(([name, entry]) =>
    isCommitStep(entry) && mayReturn(entry) ? { name, after: entry.after, rolledBackAt } : [],
  );
  const kept = new Set(keptSteps(journal));
  const completes = hasReturned(journal);

  function fateOf(name: string, entry: StepEntry): UndoFate | undefined {
    if (entry.committed === true) return "kept";
    if (!owesUndo(journal, name) || undoOf(journal, name)?.state === "failed") return undefined;
    if (entry.hook === true) return completes ? undefined : "hook";
    if (completes || (kept.has(name) && (entry.order ?? 0) > rolledBackAt)) return "kept";
    if (commits.some((commit) => asCommitted(journal, name, commit) !== undefined)) return "unless_committed";
    return needsUndo(entry) ? "runs" : "if_child_completes";
  }

  return {
    undos: steps.flatMap(([name, entry]) => {
      const fate = fateOf(name, entry);
      return fate === undefined ? [] : { name, fate };
    }),
    inDoubt: steps.flatMap(([name, entry]) =>
      isCommitInDoubt(journal, name) ? { name, hasUndo: entry.undo === true } : [],
    ),
    shielded: open.flatMap(([name, { shielded }]) => (shielded === true ? name : [])),
    completes,
  };
}

/** Whether a commit step may have had its effect without returning, and no undo has reversed that. */
export function isCommitInDoubt(journal: StepJournal, name: string): boolean {
  const entry = journal.entries.get(name);
  if (entry === undefined) return false;
  if (entry.undo !== true) return isUnprotectedCommit(entry);
  return isCommitStep(entry) && !wasRejected(entry) && !isUndone(journal, name);
}

/** Whether it is a commit step that has yet to return. Workers of earlier releases mark only those in doubt. */
function isCommitStep({ commits, inDoubt, commit }: StepEntry): boolean {
  return (commits ?? inDoubt) === true && commit !== true;
}
