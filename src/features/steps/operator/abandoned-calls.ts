/**
 * Finds the calls whose dead children must stay dead, although their workflow is not dead itself.
 *
 * A call's failure is final once the child has died. Suppose that an order is still being refunded when the carrier is
 * back. Retrying its child would ship the parcel, and the order's own retry would then ship another.
 */

import type { JobPlace } from "../../command/job-place.ts";
import { hasUndos, type Journal, type StepEntry } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { applyRetry } from "./retry-changes.ts";

/** Returns those children. It applies a pending retry to `journal`. */
export function abandonedCalls(journal: Journal, isCompleted: boolean): JobPlace[] {
  const stored = [...journal.entries];
  const isRetried = journal.fields.has(FIELD.retry);
  if (isRetried) applyRetry(journal);
  const mayUndo = !isCompleted && hasUndos(journal);
  let [lastCalled, lastUndone] = [0, 0];
  for (const { kind, after } of journal.entries.values()) {
    lastCalled = Math.max(lastCalled, after);
    if (kind === "undo" || kind === "rollback") lastUndone = Math.max(lastUndone, after);
  }
  const isAbandoned = (entry: StepEntry | undefined): boolean => {
    if (entry === undefined) return true;
    // Only a call that a retry has reopened waits for its child again. Any other is about to receive the failure.
    if (entry.state === "waiting") return entry.failures === undefined;
    // A handler that has caught the failure and gone on, without undoing anything, may still want the work done.
    const { order = 0 } = entry;
    return isRetried || lastUndone >= order || (mayUndo && lastCalled < order);
  };
  return stored.flatMap(([name, { child }]) =>
    child !== undefined && isAbandoned(journal.entries.get(name))
      ? { id: child.substituteId ?? child.id, queueName: child.queueName }
      : [],
  );
}
