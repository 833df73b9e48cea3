/** Finds and deletes the matches of a bulk removal. */

import { bytesOf } from "../../protocol/bytes.ts";
import { isUnfinished } from "../command/job-place.ts";
import { recallFromLane } from "../command/prefetch-recall.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { JOBS_PER_CALL } from "../flow/commands/flow-steps.ts";
import { type BulkRun, chunksOf } from "./bulk-run.ts";
import { BulkScan, type MatchPages } from "./bulk-scan.ts";
import { isHalting } from "./halt-matches.ts";
import type { JobFilter } from "./job-filter.ts";
import type { ScanSource } from "./job-selector.ts";
import { backToFront, HELD_JOBS_MAX, orderedLanesOf } from "./lane-order.ts";
import { type Match, MatchSelector, runsOf } from "./plain-jobs.ts";

/** Jobs per removal, unless all are plain and in no lane. Others can be large, or make it search the whole ring. */
const SLOW_CHUNK_JOBS = 20;

/** Under a limit, the states are taken in their order. With several, a job may move to one that was already read. */
export async function* removalPages(
  scan: BulkScan,
  { id, tag, lane }: JobFilter,
  states: readonly ListedState[],
  hasLimit: boolean,
): MatchPages {
  if (states.length === 1 || hasLimit)
    for (const state of states)
      yield* tag === undefined || id !== undefined ? scan.inState(state) : scan.inTag(tag, state);
  if (states.length === 1) return;
  yield* scan.acrossStates(states);
  // A lane's dead jobs are read after its others, and a retry can move one in between.
  if (tag === undefined && lane !== undefined && states.includes("dead") && states.includes("pending"))
    yield* scan.inLane(bytesOf(lane));
}

/** A job is active while a worker moves it, so a removal can miss it. The halt then keeps it in its lane. */
export async function* movedPages(source: ScanSource, filter: JobFilter): MatchPages {
  await recallFromLane(source.engine, new QueueKeys(source.queue), undefined);
  yield* new BulkScan(new MatchSelector(source, filter)).inLane(bytesOf(filter.lane ?? ""));
}

/** Returns how many jobs it has removed. */
export async function removeAll(run: BulkRun): Promise<number> {
  const done = await removePages(run);
  const { moved, limit, report } = run;
  if (moved === undefined || done >= limit) return done;
  return (
    done + (await removePages({ ...run, pages: moved, limit: limit - done, report: (more) => report(done + more) }))
  );
}

/** Unfinished jobs in lanes are collected first, because their order matters. */
async function removePages(run: BulkRun): Promise<number> {
  const { engine, queue } = run.source;
  // An event for each job doubles the time of a call.
  const hasEvents = (await engine.command(["EXISTS", new QueueKeys(queue).listeners])) !== 0;
  const plainChunk = hasEvents ? JOBS_PER_CALL / 2 : JOBS_PER_CALL;
  let inLanes: Match[] = [];
  let heldMax = HELD_JOBS_MAX;
  let done = 0;
  const removeFromLanes = async (heldLanes: ReadonlySet<string | undefined> = new Set()): Promise<void> => {
    const { free = [], held = [] } = Object.groupBy(inLanes, ({ lane }) => (heldLanes.has(lane) ? "held" : "free"));
    inLanes = held;
    heldMax = held.length * 2 + HELD_JOBS_MAX;
    const ordered = await backToFront(run.source, free);
    for (let at = 0; at < ordered.length; at += SLOW_CHUNK_JOBS) {
      done += await remove(run, ordered.slice(at, at + SLOW_CHUNK_JOBS), plainChunk);
      run.report(done);
    }
  };
  for await (const jobs of chunksOf(run, () => done + inLanes.length)) {
    const others: Match[] = [];
    for (const job of run.guard.withoutOwed(jobs)) {
      const { id, state, lane, isPlain, isWorkflow } = job;
      if (isUnfinished(state) && isWorkflow && !run.suspended) continue;
      if (isUnfinished(state) && lane !== undefined && !run.dryRun) inLanes.push({ id, state, lane, isPlain });
      else others.push(job);
    }
    done += await remove(run, others, plainChunk);
    // Some may be locked or have started, which leaves room for further matches.
    if (done + inLanes.length >= run.limit) await removeFromLanes();
    else if (inLanes.length >= heldMax)
      await removeFromLanes(isHalting(run.filter) ? undefined : await orderedLanesOf(run.source, inLanes));
    run.report(done);
  }
  await removeFromLanes();
  return done;
}

async function remove(action: BulkRun, jobs: readonly Match[], plainChunk: number): Promise<number> {
  const { guard, states, suspended, dryRun, filter } = action;
  // The time that these conditions compare changes when a job finishes.
  const others = (filter.since ?? filter.until) === undefined ? states : states.filter(isUnfinished);
  if (dryRun)
    return jobs.length - (await guard.countKept(jobs.filter(({ isWorkflow }) => isWorkflow).map(({ id }) => id)));
  let removed = 0;
  for (const run of runsOf(jobs, ({ state }) => state)) {
    const arePlain = run.every(({ isPlain }) => isPlain);
    // A job that is no longer in the state in which it was found may have moved to another of the filter's.
    const tried = new Set([...states.filter((state) => state === run[0]?.state), ...others]);
    while (run.length > 0) {
      const ids = run.splice(0, arePlain ? plainChunk : SLOW_CHUNK_JOBS).map(({ id }) => id);
      removed += await guard.discard(tried, ids, { spares: !suspended, arePlain });
    }
  }
  return removed;
}
