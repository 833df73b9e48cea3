/**
 * Cancels a job together with the children of its `step.call` steps.
 *
 * The job's next run cancels them too, but a running child can hold the lane that this run needs.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readChildrenIn } from "../flow/child-pages.ts";
import { type Child, placeOf } from "../flow/flow-children.ts";
import { hasWaitingParent } from "../flow/flow-parents.ts";
import { cancelJob } from "../flow/job-actions.ts";
import { type JobPlace, readEach } from "../flow/job-place.ts";
import { isStepChild } from "./journal.ts";

/** Like {@link cancelJob}. Leaves the children to the job's next run if they cannot be reached now. */
export async function cancelWorkflow(engine: Engine, job: JobPlace, reason: string): ReturnType<typeof cancelJob> {
  const outcome = await cancelJob(engine, job, reason);
  if (outcome === "marked") await cancelCalls(engine, job, reason).catch(() => {});
  return outcome;
}

/** Cancels the child of a call, unless it existed before the call or another job still waits for it. */
export async function cancelCall(engine: Engine, child: Child, reason: string): Promise<void> {
  const place = placeOf(child);
  if (child.substituteId !== undefined || (await hasWaitingParent(engine, place))) return;
  await cancelWorkflow(engine, place, reason);
}

async function cancelCalls(engine: Engine, { id, queueName }: JobPlace, reason: string): Promise<void> {
  const journal = `${new QueueKeys(queueName).row(id)}:steps`;
  if ((await engine.command(["EXISTS", journal])) === 0) return;
  const calls = (await readChildrenIn(engine, { id, queueName }, "open")).filter(isStepChild);
  if (calls.length === 0) return;
  // Once the job is cleaning up, its calls must finish.
  if ((await engine.command(["HEXISTS", journal, "cancelled"])) === 1) return;
  await readEach(calls, (child) => cancelCall(engine, child, reason));
}
