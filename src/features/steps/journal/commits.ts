/** Which undos a step with `commit: true`, the point of no return, discards. */

import { internalName, type StepJournal } from "./journal.ts";
import type { StepEntry } from "./step-entry.ts";
import { wasRejected } from "./step-errors.ts";

/** A commit step that has done its work. `rolledBackAt` is the `order` of its job's latest rollback, or 0. */
interface Commit {
  readonly name: string;
  readonly after: number;
  readonly rolledBackAt: number;
}

/**
 * Returns a step without its undo, if it is the commit step or had ended when that was called. Undos that have begun,
 * or that a stored rollback covers, remain, because half an undone order is worse than a whole one.
 */
export function asCommitted(
  { entries }: StepJournal,
  name: string,
  commit: Commit,
): StepEntry<"run" | "call"> | undefined {
  const stored = entries.get(name);
  if (stored?.undo !== true || entries.has(internalName("undo", name))) return undefined;
  const { order = Infinity } = stored;
  const isCovered = (name === commit.name || order <= commit.after) && order > commit.rolledBackAt;
  return isCovered ? { ...stored, undo: undefined, committed: true } : undefined;
}

/** The `order` of the job's latest rollback, or 0. */
export function lastRollbackOf({ entries }: StepJournal): number {
  return entries
    .values()
    .reduce((last, { kind, order = 0 }) => (kind === "rollback" ? Math.max(last, order) : last), 0);
}

/** Whether it is a commit step that may have had its effect without returning, and has no undo for that case. */
export function isUnprotectedCommit(entry: StepEntry): boolean {
  return entry.inDoubt === true && entry.undo !== true && !wasRejected(entry);
}
