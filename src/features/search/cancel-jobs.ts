/**
 * Cancels the jobs that match a filter.
 *
 * It finds all matches before it cancels any, because the order matters: a parent that
 * sees its child fail would take that for an ordinary failure, and a running job that stops makes room for the next.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { assertBoolean, assertWhole } from "../../core/support/option-check.ts";
import { progressHook } from "../../core/support/slice-options.ts";
import { textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { stepsKey } from "../../transition/store/keys.ts";
import { assertReason } from "../admin/control-arguments.ts";
import { badOption } from "../admin/list-key.ts";
import { listOf } from "../command/command-reply.ts";
import { isUnfinished, type JobPlace, keyOf, readEach, readFields } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { DEADLINE_REASON } from "../job/job-deadline.ts";
import { hasMailbox } from "../job/stored-options.ts";
import { cancelWorkflow } from "../steps/operator/cancel-workflow.ts";
import type { BulkOptions, BulkSource } from "./bulk-actions.ts";
import { BulkScan } from "./bulk-scan.ts";
import { CONDITIONS, checkFilter, type JobFilter } from "./job-filter.ts";
import type { JobSummary } from "./job-summary.ts";
import { backToFront, type Match } from "./lane-order.ts";
import { checkOptions, checkValues } from "./missing-values.ts";

/** Options of `cancelJobs`. */
export interface CancelJobsOptions extends Omit<BulkOptions, "suspended"> {
  /** Passed to the handlers and stored; at most 4096 bytes. */
  readonly reason?: string | undefined;
}

/** The states in which a job can be cancelled, in the order in which jobs of equal depth are. */
const CANCELLED_STATES: readonly ListedState[] = ["awaiting_children", "pending", "scheduled", "active"];

/** Jobs in flight at once. */
const CHUNK_JOBS = 100;

/** Bounds the walk up a damaged flow whose links form a cycle. */
const DEPTH_MAX = 1000;

interface Target extends JobPlace, Match {
  readonly ancestors: readonly JobPlace[];
}

/** Cancels the matching jobs, and returns their number. */
export async function cancelJobs(source: BulkSource, filter: JobFilter, options: CancelJobsOptions): Promise<number> {
  const states = statesOf(filter);
  checkValues("cancelJobs", filter, source.logger);
  checkOptions(options, source.logger, { owner: "cancelJobs", known: ["reason", "limit", "dryRun", "onProgress"] });
  const { reason = "", limit = Number.MAX_SAFE_INTEGER, dryRun = false } = options;
  assertReason(reason);
  assertWhole(limit, "limit", { min: 1, max: Number.MAX_SAFE_INTEGER });
  assertBoolean(dryRun, "dryRun");
  const report = progressHook(options);
  const scan = new BulkScan(source, filter);
  const matches: Target[] = [];
  for await (const found of scan.acrossStates(states)) {
    matches.push(...(await targetsOf(source, found)));
    report(0);
  }
  if (dryRun) return Math.min(matches.length, limit);
  const cancelled = new Set<string>();
  const cancelAll = async (targets: Target[]): Promise<void> => {
    targets.sort((a, b) => CANCELLED_STATES.indexOf(a.state) - CANCELLED_STATES.indexOf(b.state));
    const chosen = (await backToFront(source, targets)).sort(parentsFirst).slice(0, limit - cancelled.size);
    for (const chunk of chunksOf(chosen)) {
      const outcomes = await readEach(chunk, (job) => cancelMatch(source.engine, job, reason, cancelled));
      for (const job of chunk.filter((_, at) => outcomes[at])) cancelled.add(keyOf(job));
      report(cancelled.size);
    }
  };
  await cancelAll(matches);
  if (cancelled.size < limit)
    for await (const found of scan.successors(states)) await cancelAll(await targetsOf(source, found));
  return cancelled.size;
}

/** A shared child's depth is that below its first parent, so another parent can have the same depth. */
function parentsFirst(a: Target, b: Target): number {
  const isInnerParent = ({ state, ancestors }: Target) => Number(state === "awaiting_children" && ancestors.length > 0);
  return a.ancestors.length - b.ancestors.length || isInnerParent(b) - isInnerParent(a);
}

function statesOf(filter: JobFilter): ListedState[] {
  const states = checkFilter(filter);
  if (!["state", ...CONDITIONS].some((name) => name in filter))
    throw badOption("filter", filter, "needs a condition; to cancel every job, pass { since: new Date(0) }");
  const finished = filter.state === undefined ? undefined : states.find((state) => !isUnfinished(state));
  if (finished === undefined) return states.filter(isUnfinished);
  throw badOption("state", finished, `is not valid for cancelJobs: use ${CANCELLED_STATES.join(", ")}`);
}

/** Whether a job that is ending would pass messages to a successor, which a cancellation prevents. */
async function mayGetSuccessor(engine: Engine, job: JobPlace): Promise<boolean> {
  const [opts, reason] = await readFields(engine, job, "opts", "cancel");
  if (!hasMailbox(opts ?? "")) return false;
  const journal = stepsKey(new QueueKeys(job.queueName).row(job.id));
  const [buffered, first] = listOf(await engine.command(["HMGET", journal, "buffered", "next_from"]));
  return Number(buffered) > 0 && (reason === undefined || reason === DEADLINE_REASON || first !== null);
}

/** Leaves out the jobs whose work is already ending, and the children that clean up for them. */
async function targetsOf({ engine, queue: queueName }: BulkSource, found: readonly JobSummary[]): Promise<Target[]> {
  const targets: Target[] = [];
  await readEach(found, async ({ id, state, lane, isCancelled, cleanUp }) => {
    const isEnding = isCancelled || cleanUp !== undefined;
    if (isEnding && !(await mayGetSuccessor(engine, { id, queueName }))) return;
    const ancestors = await ancestorsOf(engine, { id, queueName });
    if (!(await hasEndingWorkflow(engine, ancestors))) targets.push({ id, queueName, state, lane, ancestors });
  });
  return targets;
}

/** The job's parent, that one's parent, and so on. */
async function ancestorsOf(engine: Engine, job: JobPlace): Promise<JobPlace[]> {
  const ancestors: JobPlace[] = [];
  for (let child = job; ancestors.length < DEPTH_MAX; ) {
    const [id = "", queue = ""] = await readFields(engine, child, "parent", "parent_queue");
    if (!isValidId(id)) break;
    child = { id, queueName: queue === "" ? child.queueName : textOf(queue) };
    ancestors.push(child);
  }
  return ancestors;
}

/**
 * Whether an ancestor is a workflow that is ending. It decides which of its children stop and which must finish. It
 * cannot reach those below a job that has ended.
 */
async function hasEndingWorkflow(engine: Engine, ancestors: readonly JobPlace[]): Promise<boolean> {
  for (const job of ancestors) {
    const [state, steps, cancel, cleanUp] = await readFields(engine, job, "state", "steps", "cancel", "clean_up");
    if (!isUnfinished(state)) return false;
    if (steps !== undefined && steps !== "messages" && (cancel !== undefined || cleanUp === "running")) return true;
  }
  return false;
}

/** Splits sorted matches so that no job is in one chunk with its parent. */
function* chunksOf(matches: readonly Target[]): Generator<Target[]> {
  let chunk: Target[] = [];
  for (const job of matches) {
    if (chunk.length === CHUNK_JOBS || (chunk[0] ?? job).ancestors.length !== job.ancestors.length) {
      yield chunk;
      chunk = [];
    }
    chunk.push(job);
  }
  if (chunk.length > 0) yield chunk;
}

/** Returns whether this call has cancelled the job, directly or through one of the `cancelled` ancestors. */
async function cancelMatch(engine: Engine, job: Target, reason: string, cancelled: Set<string>): Promise<boolean> {
  const isLeft = await hasEndingWorkflow(engine, job.ancestors);
  if (!isLeft && (await cancelWorkflow(engine, job, reason)) !== "gone") return true;
  if (!job.ancestors.some((ancestor) => cancelled.has(keyOf(ancestor)))) return false;
  const [state, cancel] = await readFields(engine, job, "state", "cancel");
  return state === undefined || cancel !== undefined;
}
