/**
 * Retries, promotes or removes the jobs that match a filter.
 *
 * The server rechecks each job's state, so a job that has moved on is left alone. Each state is scanned for at most
 * as many matches as it had jobs at the start, so an action ends even if jobs keep arriving.
 */

import { assertBoolean, assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { progressHook, type SliceOptions } from "../../core/support/slice-options.ts";
import { hiddenJobPages } from "../admin/hidden-jobs.ts";
import { badOption } from "../admin/list-key.ts";
import { findId } from "../command/id-lookup.ts";
import { CLEANED_STATES, type CleanedState } from "../command/operator-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { discardJobs, promoteJob } from "../flow/job-actions.ts";
import { BulkRetry, type BulkRetryOptions } from "../steps/operator/bulk-retry.ts";
import { withoutSuspended, withoutWorkflows } from "../steps/operator/suspended-jobs.ts";
import { checkFilter, type JobFilter } from "./job-filter.ts";
import { JobScan, type ScanSource } from "./job-scan.ts";
import { walkAllLanes } from "./lane-walk.ts";

/** Options of a bulk action. */
export interface BulkOptions extends SliceOptions {
  /** The most jobs to change; default all. */
  readonly limit?: number | undefined;
  /**
   * Also removes unfinished jobs that have started a step, or promotes those that sleep or wait at one; default false,
   * unless the filter has an `id`.
   */
  readonly suspended?: boolean | undefined;
  /** Counts the matches and changes nothing; default false. */
  readonly dryRun?: boolean | undefined;
}

/** Options of `retryJobs`. */
export interface RetryJobsOptions extends BulkOptions, BulkRetryOptions {}

interface Action {
  readonly states: readonly CleanedState[];
  /** Returns the number of jobs changed. */
  apply(
    source: ScanSource,
    ids: string[],
    state: CleanedState,
    how: { retry: BulkRetry; suspended: boolean },
  ): Promise<number>;
}

const ACTIONS = {
  retryJobs: { states: ["dead"], apply: (_source, ids, _state, { retry }) => retry.add(ids) },
  removeJobs: {
    states: CLEANED_STATES,
    apply: ({ engine, queue }, ids, state, { suspended }) => discardJobs(engine, queue, state, ids, !suspended),
  },
  promoteJobs: {
    states: ["scheduled"],
    async apply({ engine, queue }, ids) {
      const outcomes = await Promise.all(ids.map((id) => promoteJob(engine, { id, queueName: queue })));
      return outcomes.filter((outcome) => outcome === "ok").length;
    },
  },
} satisfies Record<string, Action>;

type ActionName = keyof typeof ACTIONS;

/** Applies an action and returns the number of jobs changed. */
export async function applyToJobs(
  source: ScanSource,
  name: ActionName,
  filter: JobFilter,
  options: RetryJobsOptions,
): Promise<number> {
  const states = statesOf(name, filter);
  const own = name === "retryJobs" ? ["skipFailedChildren", "onSkip"] : [];
  assertKnownOptions(options, { owner: name, known: ["limit", "suspended", "dryRun", "onProgress", ...own] });
  const { limit = Number.MAX_SAFE_INTEGER, dryRun = false, suspended = filter.id !== undefined } = options;
  assertBoolean(suspended, "suspended");
  const retry = new BulkRetry(source.engine, source.queue, options);
  assertWhole(limit, "limit", { min: 1, max: Number.MAX_SAFE_INTEGER });
  assertBoolean(dryRun, "dryRun");
  const report = progressHook(options);
  const count: Action["apply"] = async (_, ids) => (name === "retryJobs" ? await retry.preview(ids) : ids.length);
  const apply = dryRun ? count : ACTIONS[name].apply;
  let done = 0;
  // A retried or promoted job can fail again and reappear ahead of the cursor.
  const changed = new Set<string>();
  const applyInState = async (state: CleanedState): Promise<void> => {
    const most = Math.min(limit, done + (await sizeOf(source, state)));
    const scan = new JobScan(source, { ...filter, state }, { walk: walkAllLanes, ascending: true });
    while (scan.cursor !== undefined && done + retry.deferredCount < most) {
      const found = (await scan.step(most - done - retry.deferredCount))
        .map(({ id }) => id)
        .filter((id) => !changed.has(id));
      const ids = suspended ? found : await withoutSpared(source, name, state, found);
      if (ids.length > 0) done += await apply(source, ids, state, { retry, suspended });
      for (const id of ids) changed.add(id);
      report(done);
    }
  };
  if (name === "promoteJobs") {
    // A delayed job moves to the schedule when it becomes first in its ordered lane, so the schedule is scanned last.
    // Under a limit it is also scanned first, because the jobs behind a lane's first one cannot run before it.
    if (options.limit !== undefined && !dryRun) await applyInState("scheduled");
    for await (const ids of delayedInLanes(source, filter)) {
      if (done >= limit) break;
      done += await apply(source, ids.slice(0, limit - done), "pending", { retry, suspended });
      report(done);
    }
  }
  for (const state of states) {
    await applyInState(state);
    changed.clear();
  }
  return done + (await retry.finish((parents) => report(done + parents)));
}

/** Promoting a workflow that waits for a retry does no harm, but it would cut a sleep short. */
function withoutSpared(
  { engine, queue }: ScanSource,
  name: ActionName,
  state: CleanedState,
  ids: string[],
): Promise<string[]> {
  return name === "promoteJobs" ? withoutSuspended(engine, queue, ids) : withoutWorkflows(engine, queue, state, ids);
}

/** Yields the matching jobs that spend their delay in an ordered lane, where their state is `pending`. */
async function* delayedInLanes(source: ScanSource, filter: JobFilter): AsyncGenerator<string[]> {
  const { engine, jobs, queue } = source;
  const only = filter.id === undefined ? undefined : await findId(jobs, queue, filter.id);
  const scan = new JobScan(source, filter, { walk: walkAllLanes, ascending: true });
  for await (const ids of hiddenJobPages(engine, new QueueKeys(queue), { implicit: false, delayed: true })) {
    const found = await scan.select(only === undefined ? ids : ids.filter((id) => id === only), ["pending"]);
    yield found.map(({ id }) => id);
  }
}

function statesOf(name: ActionName, filter: JobFilter): CleanedState[] {
  checkFilter(filter);
  const { states }: Action = ACTIONS[name];
  // Removal needs an explicit state, so that an empty filter cannot empty the queue.
  const wanted = filter.state ?? (name === "removeJobs" ? undefined : states);
  return [...new Set([wanted].flat())].map((state) => {
    const allowed = states.find((each) => each === state);
    if (allowed === undefined) throw badOption("state", state, `is not valid for ${name}: use ${states.join(", ")}`);
    return allowed;
  });
}

async function sizeOf({ jobs, queue }: ScanSource, state: CleanedState): Promise<number> {
  if (state !== "pending") return (await jobs.getSizes(queue, [state]))[state];
  const { pending, lanes } = await jobs.getCounts(queue, ["pending", "lanes"]);
  return pending + lanes;
}
