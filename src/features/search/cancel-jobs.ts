/**
 * Cancels the jobs that match a filter.
 *
 * A scan of the state sets misses a job that moves between them, as workflows do all the time. So this scans the job
 * hashes, which stay in place. It finds all matches before it cancels any, because the order matters: a parent that
 * sees its child fail would take that for an ordinary failure, and a running job that stops makes room for the next.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { assertBoolean, assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { progressHook } from "../../core/support/slice-options.ts";
import { textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { assertReason } from "../admin/control-arguments.ts";
import { badOption } from "../admin/list-key.ts";
import { listOf } from "../command/command-reply.ts";
import { findId } from "../command/id-lookup.ts";
import { keyPages } from "../command/key-pages.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { isUnfinished, type JobPlace, keyOf, readEach, readFields } from "../flow/job-place.ts";
import { DEADLINE_REASON } from "../job/job-deadline.ts";
import { hasMailbox } from "../job/stored-options.ts";
import { cancelWorkflow } from "../steps/operator/cancel-workflow.ts";
import type { BulkOptions } from "./bulk-actions.ts";
import { checkFilter, type JobFilter } from "./job-filter.ts";
import { JobScan, type ScanSource } from "./job-scan.ts";
import { walkAllLanes } from "./lane-walk.ts";

/** Options of `cancelJobs`. */
export interface CancelJobsOptions extends Omit<BulkOptions, "suspended"> {
  /** Passed to the handlers and stored; at most 4096 bytes. */
  readonly reason?: string | undefined;
}

/** The states in which a job can be cancelled, in the order in which jobs of equal depth are. */
const CANCELLED_STATES: readonly ListedState[] = ["awaiting_children", "pending", "scheduled", "active"];

/** Jobs in flight at once. Payloads can be large, so fewer are fetched at once. */
const CHUNK_JOBS = 100;
const CHUNK_PAYLOADS = 10;

/** Bounds the walk up a damaged flow whose links form a cycle. */
const DEPTH_MAX = 1000;

interface Match extends JobPlace {
  /** Its position in {@link CANCELLED_STATES}. */
  readonly rank: number;
  readonly ancestors: readonly JobPlace[];
}

/** Cancels the matching jobs, and returns their number. */
export async function cancelJobs(source: ScanSource, filter: JobFilter, options: CancelJobsOptions): Promise<number> {
  const states = statesOf(filter);
  assertKnownOptions(options, { owner: "cancelJobs", known: ["reason", "limit", "dryRun", "onProgress"] });
  const { reason = "", limit = Number.MAX_SAFE_INTEGER, dryRun = false } = options;
  assertReason(reason);
  assertWhole(limit, "limit", { min: 1, max: Number.MAX_SAFE_INTEGER });
  assertBoolean(dryRun, "dryRun");
  const report = progressHook(options);
  const matches = await findMatches(source, filter, states, () => report(0));
  matches.sort((a, b) => a.ancestors.length - b.ancestors.length || a.rank - b.rank);
  const chosen = matches.slice(0, limit);
  if (dryRun) return chosen.length;
  const cancelled = new Set<string>();
  for (const chunk of chunksOf(chosen)) {
    const outcomes = await readEach(chunk, (job) => cancelMatch(source.engine, job, reason, cancelled));
    for (const job of chunk.filter((_, at) => outcomes[at])) cancelled.add(keyOf(job));
    report(cancelled.size);
  }
  return cancelled.size;
}

function statesOf(filter: JobFilter): ListedState[] {
  const states = checkFilter(filter);
  // A tenant that is missing by mistake must not cancel the jobs of all the others.
  for (const [name, value] of Object.entries(filter)) {
    if (value === undefined || (name === "payload" && value === ""))
      throw badOption(name, value, "would match every job; give it a value, or leave it out of the filter");
  }
  if (Object.keys(filter).length === 0)
    throw badOption("filter", filter, "needs a condition; to cancel every job, pass { since: new Date(0) }");
  const finished = filter.state === undefined ? undefined : states.find((state) => !isUnfinished(state));
  if (finished === undefined) return states.filter(isUnfinished);
  throw badOption("state", finished, `is not valid for cancelJobs: use ${CANCELLED_STATES.join(", ")}`);
}

/** Whether a job that is ending would pass messages to a successor, which a cancellation prevents. */
async function mayGetSuccessor(engine: Engine, job: JobPlace): Promise<boolean> {
  const [opts, reason] = await readFields(engine, job, "opts", "cancel");
  if (!hasMailbox(opts ?? "")) return false;
  const journal = `${new QueueKeys(job.queueName).row(job.id)}:steps`;
  const [buffered, first] = listOf(await engine.command(["HMGET", journal, "buffered", "next_from"]));
  return Number(buffered) > 0 && (reason === undefined || reason === DEADLINE_REASON || first !== null);
}

/** Leaves out the jobs whose work is already ending, and the children that clean up for them. */
async function findMatches(
  source: ScanSource,
  filter: JobFilter,
  states: readonly ListedState[],
  onPage: () => void,
): Promise<Match[]> {
  const { engine, queue: queueName } = source;
  const scan = new JobScan(source, filter, { walk: walkAllLanes, ascending: true });
  const size = filter.payload === undefined ? CHUNK_JOBS : CHUNK_PAYLOADS;
  // The scan may return a key twice.
  const matches = new Map<string, Match>();
  for await (const ids of idPages(source, filter)) {
    for (let at = 0; at < ids.length; at += size) {
      const found = await scan.select(ids.slice(at, at + size), states);
      await readEach(found, async ({ id, state, isCancelled, cleanUp }) => {
        const isEnding = isCancelled || cleanUp !== undefined;
        if (isEnding && !(await mayGetSuccessor(engine, { id, queueName }))) return;
        const ancestors = await ancestorsOf(engine, { id, queueName });
        const rank = CANCELLED_STATES.indexOf(state);
        if (!(await hasEndingWorkflow(engine, ancestors))) matches.set(id, { id, queueName, rank, ancestors });
      });
    }
    onPage();
  }
  return [...matches.values()];
}

async function* idPages({ engine, jobs, queue }: ScanSource, { id }: JobFilter): AsyncGenerator<string[]> {
  if (id !== undefined) {
    yield [await findId(jobs, queue, id)];
    return;
  }
  const prefix = `${new QueueKeys(queue).base}job:`;
  for await (const keys of keyPages(engine, prefix))
    yield keys.map((key) => key.slice(prefix.length)).filter(isValidId);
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
function* chunksOf(matches: readonly Match[]): Generator<Match[]> {
  let chunk: Match[] = [];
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
async function cancelMatch(engine: Engine, job: Match, reason: string, cancelled: Set<string>): Promise<boolean> {
  const isLeft = await hasEndingWorkflow(engine, job.ancestors);
  if (!isLeft && (await cancelWorkflow(engine, job, reason)) !== "gone") return true;
  if (!job.ancestors.some((ancestor) => cancelled.has(keyOf(ancestor)))) return false;
  const [state, cancel] = await readFields(engine, job, "state", "cancel");
  return state === undefined || cancel !== undefined;
}
