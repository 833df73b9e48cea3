/**
 * Finds the calls whose dead children must stay dead, although their workflow is not dead itself.
 *
 * A call's failure is final once the child has died. Suppose that an order is still being refunded when the carrier is
 * back. Retrying its child would ship the parcel, and the order's own retry would then ship another.
 */

import { isOutage } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, keyOf, readEach } from "../../command/job-place.ts";
import { batchesByQueue, editFlow } from "../../flow/commands/flow-steps.ts";
import { readUncompletedChildren } from "../../flow/read/child-pages.ts";
import { NO_STAMP } from "../../flow/read/child-stamp.ts";
import { placeOf } from "../../flow/read/flow-children.ts";
import { applyRetry } from "../../steps/editing.ts";
import {
  childrenIn,
  FIELD,
  hasUndos,
  readIntactJournal,
  readOwnChildren,
  type StepEntry,
  type StepJournal,
} from "../../steps/reading.ts";
import { startsRerun } from "./rerun-marks.ts";
import { isRequired } from "./retry-plan.ts";

/**
 * For a workflow in a `state` other than `dead`, reads the `unwanted` children, which must not run now, and those whose
 * calls have `failed`. Only the handler knows whether it has replaced the work of the latter. The death of a `fatal`
 * child starts the workflow's undos, so one that is dead must stay so, even if they have not begun.
 */
export async function readGivenUpChildren(
  engine: Engine,
  job: JobPlace,
  state?: string,
): Promise<Record<"unwanted" | "failed" | "fatal", JobPlace[]>> {
  const journal = await readIntactJournal(engine, job);
  if (journal === undefined) return { unwanted: [], failed: [], fatal: [] };
  // A pending retry can reopen a failed call.
  const failed = journal.fields.has(FIELD.retry) ? [] : childrenIn(journal, "failed");
  // A blocked workflow undoes nothing, and a retry of its child is the way to repair it.
  const isHeld = journal.fields.has(FIELD.retry) || journal.fields.has(FIELD.failing);
  const mayUndo = state !== "completed" && !isHeld && hasUndos(journal);
  const fatal = mayUndo ? (await readOwnChildren(engine, job, "open", "failed")).filter(isRequired) : [];
  // A rerun decides itself which of its children run again, and with which data.
  const undecided = startsRerun(journal) ? await readOwnChildren(engine, job, "open", "failed") : [];
  const rerun = journal.fields.has(FIELD.rerunToken) ? await readOwnChildren(engine, job, "open", "ignored") : [];
  const marked = rerun.filter(({ stamp = NO_STAMP }) => stamp.fate !== "");
  const calls = abandonedCalls(journal, state === "completed");
  // After a retry that redoes its steps, it retries the children of `context.children` itself when it reaches them.
  const isRedoing = journal.fields.has(FIELD.baseEpoch) && state !== "awaiting_children";
  const own = isRedoing ? await readOwnChildren(engine, job, "open") : [];
  return { unwanted: [...calls, ...[...own, ...undecided, ...marked].map(placeOf)], failed, fatal: fatal.map(placeOf) };
}

/** Those of its calls. It applies a pending retry to `journal`. */
function abandonedCalls(journal: StepJournal, isCompleted: boolean): JobPlace[] {
  const stored = [...journal.entries];
  const isRetried = journal.fields.has(FIELD.retry);
  if (isRetried) applyRetry(journal);
  const mayUndo = !isCompleted && hasUndos(journal);
  let [lastCalled, lastUndone] = [0, 0];
  for (const { kind, after } of journal.entries.values()) {
    lastCalled = Math.max(lastCalled, after);
    if (kind === "undo" || kind === "rollback") lastUndone = Math.max(lastUndone, after);
  }
  const staysDead = (entry: StepEntry | undefined): boolean => {
    if (entry === undefined) return true;
    // Only a call that a retry has reopened waits for its child again. Any other is about to receive the failure.
    if (entry.state === "waiting") return entry.failures === undefined;
    // The retry has kept the failure, so the handler goes on without the child's work.
    if (isRetried) return true;
    const { order: failedAt = 0 } = entry;
    // The order has been refunded since the shipment failed.
    if (lastUndone >= failedAt) return true;
    // A handler that has caught the failure and gone on to other steps may still want the work done. One that has not
    // gone on yet may be about to refund.
    const hasGoneOn = lastCalled >= failedAt;
    return mayUndo && !hasGoneOn;
  };
  return stored.flatMap(([name, { child }]) => (child && staysDead(journal.entries.get(name)) ? placeOf(child) : []));
}

/** Marks the descendants that have not completed, so that bulk retries still skip them once their parents are gone. */
export async function abandonChildren(engine: Engine, job: JobPlace, seen: Set<string> = new Set()): Promise<void> {
  if (seen.has(keyOf(job))) return;
  seen.add(keyOf(job));
  try {
    const children = await readUncompletedChildren(engine, job);
    for (const [queue, batch] of batchesByQueue(children.map(placeOf))) {
      await editFlow(engine, queue, ["abandon", job.id, ...batch.map(({ id }) => id)]);
    }
    await readEach(children, (child) => abandonChildren(engine, placeOf(child), seen));
  } catch (error) {
    // A refund must not depend on a mark that the ACL of the child's queue does not allow.
    if (isOutage(error)) throw error;
  }
}
