/** Decides which matches of a bulk cancellation it stops, and in which order. */

import type { Engine } from "../../core/engine/engine.ts";
import { stepsKey } from "../../transition/store/keys.ts";
import { listOf } from "../command/command-reply.ts";
import { isUnfinished, type JobPlace, keyOf, readEach } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { readAncestors } from "../flow/read/flow-parents.ts";
import { isEnding, readMarks } from "../job/job-marks.ts";
import { hasMailbox } from "../job/stored-options.ts";
import { cancelWorkflow } from "../recovery/cancel/cancel-workflow.ts";
import type { ScanSource } from "./job-selector.ts";
import { backToFront } from "./lane-order.ts";
import type { Match } from "./plain-jobs.ts";

/** The states in which a job can be cancelled, in the order in which jobs of equal depth are. */
export const CANCELLED_STATES: readonly ListedState[] = ["awaiting_children", "pending", "scheduled", "active"];

/** A job to cancel. */
export interface Target extends Match {
  readonly queueName: string;
  readonly ancestors: readonly JobPlace[];
}

/** Returns parents before their children, and jobs of equal depth as `backToFront` does. */
export async function inCancelOrder(source: ScanSource, targets: Target[]): Promise<Target[]> {
  targets.sort((a, b) => CANCELLED_STATES.indexOf(a.state) - CANCELLED_STATES.indexOf(b.state));
  return (await backToFront(source, targets)).sort(parentsFirst);
}

/** A shared child's depth is that below its first parent, so another parent can have the same depth. */
function parentsFirst(a: Target, b: Target): number {
  const isInnerParent = ({ state, ancestors }: Target) => Number(state === "awaiting_children" && ancestors.length > 0);
  return a.ancestors.length - b.ancestors.length || isInnerParent(b) - isInnerParent(a);
}

/** Whether a job that is ending would pass messages to a successor, which a cancellation prevents. */
async function mayGetSuccessor(engine: Engine, job: JobPlace): Promise<boolean> {
  const { opts, stopCause } = await readMarks(engine, job, "opts");
  if (!hasMailbox(opts ?? "")) return false;
  const journal = stepsKey(new QueueKeys(job.queueName).row(job.id));
  const [buffered, first] = listOf(await engine.command(["HMGET", journal, "buffered", "next_from"]));
  return Number(buffered) > 0 && (stopCause === undefined || stopCause === "deadline" || first !== null);
}

/** Whether a match was cancelled or cleaning up when it was read. */
export function isListedAsEnding({ isCancelled, cleanUp }: Match): boolean {
  return isCancelled === true || cleanUp !== undefined;
}

/**
 * Leaves out the jobs that are dead or ending, and the children that clean up for them. Returns the former as `ended`,
 * unless they have the mark of a cancellation.
 */
export async function targetsOf(
  { engine, queue: queueName }: ScanSource,
  found: readonly Match[],
): Promise<{ targets: Target[]; ended: JobPlace[] }> {
  const ended: JobPlace[] = [];
  const targets = await readEach(found, async (job): Promise<Target | undefined> => {
    const { id, state, lane, isPlain, isCancelled, isOwed } = job;
    if (state === "dead" || (isListedAsEnding(job) && !(await mayGetSuccessor(engine, { id, queueName })))) {
      const hasMark = isCancelled === true && (await readMarks(engine, { id, queueName })).userReason !== undefined;
      if (!hasMark) ended.push({ id, queueName });
      return undefined;
    }
    const ancestors = isPlain ? [] : await readAncestors(engine, { id, queueName });
    const target = { id, queueName, state, lane, isPlain, ancestors, ...(isOwed && { isOwed }) };
    return (await isLeftToWorkflow(engine, target)) ? undefined : target;
  });
  return { targets: targets.filter((job) => job !== undefined), ended };
}

/**
 * Whether an ancestor is a workflow that is ending. It decides which of its children stop and which must finish. It
 * cannot reach those below a job that has ended. An owed job is a target only with `force`, which overrules it.
 */
async function isLeftToWorkflow(engine: Engine, { ancestors, isOwed }: Target): Promise<boolean> {
  for (const job of isOwed ? [] : ancestors) {
    const marks = await readMarks(engine, job);
    if (!isUnfinished(marks.state)) return false;
    if (marks.hasSteps && isEnding(marks)) return true;
  }
  return false;
}

/** Returns whether this call has cancelled the job, directly or through one of the `cancelled` ancestors. */
export async function cancelTarget(
  engine: Engine,
  job: Target,
  reason: string,
  cancelled: ReadonlyMap<string, boolean>,
): Promise<boolean> {
  const isLeft = await isLeftToWorkflow(engine, job);
  if (!isLeft && (await cancelWorkflow(engine, job, reason, { isByUser: true })).outcome !== "gone") return true;
  if (!job.ancestors.some((ancestor) => cancelled.get(keyOf(ancestor)) === true)) return false;
  const { status, stopReason } = await readMarks(engine, job);
  return status === "gone" || stopReason !== undefined;
}
