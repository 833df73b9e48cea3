/**
 * Cancels a job, and the children of one that has steps.
 *
 * The job's next run cancels them too, but a running child can hold the lane that this run needs.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { readChildrenIn } from "../flow/child-pages.ts";
import { type Child, placeOf } from "../flow/flow-children.ts";
import { flushSignals } from "../flow/flow-delivery.ts";
import { hasWaitingParent } from "../flow/flow-parents.ts";
import { type CancelOutcome, cancelJob } from "../flow/job-actions.ts";
import { type JobPlace, readEach, readFields } from "../flow/job-place.ts";
import { isOwnChild } from "../flow/own-child.ts";
import { isStepChild } from "./journal.ts";
import { StepCommands } from "./step-commands.ts";

/** Like {@link cancelJob}. Leaves the children to the job's next run if they cannot be reached now. */
export async function cancelWorkflow(
  engine: Engine,
  job: JobPlace,
  reason: string,
  force = false,
): Promise<CancelOutcome> {
  const outcome = await cancelJob(engine, job, reason, force);
  if (outcome === "marked" || outcome === "dead") await cancelChildren(engine, job, reason, force).catch(() => {});
  return outcome;
}

/**
 * Cancels a child of `parent`, unless it existed before or another job still waits for it. Returns whether it has yet
 * to end. Otherwise its outcome, if it has one, has reached the parent.
 */
export async function cancelChild(engine: Engine, parent: JobPlace, child: Child, reason: string): Promise<boolean> {
  const place = placeOf(child);
  const isShared = !(await isOwnChild(engine, child)) || (await hasWaitingParent(engine, place, parent));
  if (!isShared && (await cancelWorkflow(engine, place, reason)) === "marked") return true;
  await flushSignals(engine, place.queueName);
  return false;
}

/** Cancels the children of a cancelled job with steps, except those that must finish. */
export async function cancelChildren(engine: Engine, job: JobPlace, reason: string, force: boolean): Promise<void> {
  const [steps] = await readFields(engine, job, "steps");
  if (steps === undefined || steps === "messages") return;
  const children = await readChildrenIn(engine, job, "open");
  const read = children.length === 0 ? "gone" : await new StepCommands(engine, job).read();
  if (read === "gone") return;
  const { entries, fields } = read.journal;
  // Once the job is cleaning up, its children must finish. So must those in a shield.
  if (!force && fields.has("cancelled")) return;
  const shielded = [...entries.values()].filter((entry) => entry.shielded === true && entry.state === "waiting");
  const isSpared = (child: Child): boolean =>
    shielded.some((entry) => (isStepChild(child) ? entry.child?.id === child.id : entry.kind === "children"));
  await readEach(
    children.filter((child) => force || !isSpared(child)),
    (child) => cancelChild(engine, job, child, reason),
  );
}
