/** The methods of `Queue` that list and count jobs, lanes and workers, and read statistics. */

import { assertBoolean } from "../../core/support/option-check.ts";
import { withAliases } from "../../core/support/renamed.ts";
import type { MinuteCount, PageOptions } from "../admin/queue-queries.ts";
import { readWorkers, type WorkerInfo } from "../admin/worker-registry.ts";
import type { IdPage } from "../command/id-page.ts";
import type { QueueNamesOptions } from "../command/queue-names.ts";
import { ALL_COUNT_WORDS, type CountName, type ListedState } from "../command/state-names.ts";
import { readJobPage, readJobs } from "../job/job-page.ts";
import { type LanePage, type LanePageOptions, readLanePage } from "../lane/lane-page.ts";
import type { LaneStatus } from "../lane/lane-status.ts";
import { countRunnable } from "../lane/runnable-count.ts";
import { readTopLanes, type TopLanesOptions } from "../lane/top-lanes.ts";
import { type QueueLimiter, readQueueLimiters } from "../permits/queue-limiters.ts";
import type { JobFilter } from "../search/job-filter.ts";
import { type SearchOptions, type SearchPage, searchJobs } from "../search/search-jobs.ts";
import { type QueueOverview, readOverview } from "../stats/queue-overview.ts";
import { type QueueStats, readStats, type StatsOptions } from "../stats/queue-stats.ts";
import { countBlockedJobs } from "../steps/operator/blocked-jobs.ts";
import { JobMethods } from "./job-methods.ts";
import { CONTEXT } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";
import type { StoredJobOf } from "./queue-types.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class QueryMethods<Payloads extends PayloadMap<Payloads>> extends JobMethods<Payloads> {
  /** Lists matching jobs from all lanes, without their data. Continue until the cursor is `undefined`. */
  async searchJobs(filter: JobFilter = {}, options: SearchOptions = {}): Promise<SearchPage> {
    const context = this[CONTEXT].requireOpen();
    return await searchJobs(context, filter, options);
  }

  /** Like {@link listIds}, but returns jobs. Omits jobs deleted during the read. */
  async listJobs(
    state: ListedState,
    options: PageOptions = {},
  ): Promise<{ readonly jobs: StoredJobOf<Payloads>[]; readonly cursor: string | undefined }> {
    const { ids, cursor } = await this.listIds(state, options);
    const jobs = await readJobs(this[CONTEXT], ids);
    return { jobs: jobs as unknown as StoredJobOf<Payloads>[], cursor };
  }

  /**
   * Returns a page of IDs and the next cursor. A job that does not move is listed exactly once. Active jobs move on
   * lease renewal and may appear twice.
   *
   * @throws EchoMQError `unknown_state`, `invalid_option` (limit, cursor, from), `invalid_lane`.
   */
  async listIds(state: ListedState, options: PageOptions = {}): Promise<IdPage> {
    const context = this[CONTEXT].requireOpen();
    return await context.queries.listIds(state, options);
  }

  /**
   * Returns jobs in the given states: `pending active scheduled awaiting_children dead completed`.
   *
   * The states are concatenated in order. `start` and `end` are inclusive indexes that span at most 1000 jobs. Each
   * state is listed newest first, or in run order with `ascending`.
   */
  async getJobs(
    states: ListedState | readonly ListedState[],
    start = 0,
    end?: number,
    ascending = false,
  ): Promise<StoredJobOf<Payloads>[]> {
    const context = this[CONTEXT].requireOpen();
    assertBoolean(ascending, "ascending");
    const list = Array.isArray(states) ? (states as readonly ListedState[]) : [states as ListedState];
    const page = await readJobPage(context, { states: list, start, end, ascending });
    return page as unknown as StoredJobOf<Payloads>[];
  }

  /** Returns job counts by state at a bounded cost, however many lanes there are. Use it for polling. */
  async getOverview(): Promise<QueueOverview> {
    const context = this[CONTEXT].requireOpen();
    return await readOverview(context.engine, context.jobs, context.queue);
  }

  /**
   * Returns the named counts, by default all of `pending lanes active scheduled awaiting_children dead completed
   * failed`. `pending` excludes jobs in `lanes`. `cancelled` and `failed_clean_ups` are subsets of `failed`, so the
   * default result has them as properties that are not enumerable.
   *
   * @throws EchoMQError `unknown_state` with a suggested name.
   */
  async getJobCounts<Word extends CountName = CountName>(...words: readonly Word[]): Promise<Record<Word, number>> {
    const context = this[CONTEXT].requireOpen();
    if (words.length > 0) return await context.jobs.getCounts(context.queue, words);
    const { cancelled, failed_clean_ups, ...counts } = await context.jobs.getCounts(context.queue, ALL_COUNT_WORDS);
    const spellings = { scheduled: counts.schedule, awaiting_children: counts.awaiting };
    return withAliases(counts, { ...spellings, cancelled, failed_clean_ups });
  }

  /** Returns how many workflows wait for code that matches their stored steps. Above 1,000, it is an estimate. */
  async getBlockedCount(): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await countBlockedJobs(context.engine, context.queue);
  }

  /** Returns the number of pending and scheduled jobs, including those in lanes. */
  async count(): Promise<number> {
    const { pending, lanes, schedule } = await this.getJobCounts("pending", "lanes", "schedule");
    return pending + lanes + schedule;
  }

  /**
   * Returns how many jobs workers could start now, for autoscaling. Jobs that a pause, limit or back-off holds back are
   * not counted. Lanes beyond the next 500 are estimated from those, at up to one job each.
   */
  async getRunnableCount(): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await countRunnable(context.engine, context.queue);
  }

  /**
   * Returns how long the longest-waiting job has been ready, in ms by server time, or `undefined` if none is waiting.
   * Delays, backoff and waiting for children do not count. Samples the first 64 priorities of the queue or lane.
   */
  async oldestPendingAge(options: { readonly lane?: string } = {}): Promise<number | undefined> {
    const context = this[CONTEXT].requireOpen();
    return await context.queries.oldestPendingAge(options);
  }

  /** Returns throughput, failures, and wait and run times for up to 8 days, in total and by job name. */
  async getStats(options: StatsOptions = {}): Promise<QueueStats> {
    const context = this[CONTEXT].requireOpen();
    return await readStats(context.engine, context.queue, options);
  }

  /**
   * Returns completed and dead counts for each of the last `minutes` (1 to 240, default 60), ending with the current
   * minute.
   */
  async throughput(options: { readonly minutes?: number } = {}): Promise<MinuteCount[]> {
    const context = this[CONTEXT].requireOpen();
    return await context.queries.throughput(options);
  }

  /**
   * Returns a page of lanes with jobs or settings, runnable lanes first in serving order. Pages may be short or empty:
   * continue until there is no cursor.
   *
   * @throws EchoMQError `invalid_option` for a limit out of range or an invalid cursor.
   */
  async lanes(options: LanePageOptions = {}): Promise<LanePage> {
    const context = this[CONTEXT].requireOpen();
    return await readLanePage(context, options);
  }

  /**
   * Returns the lanes with the most waiting jobs, the oldest next job or the most active jobs, and what holds each
   * back. Above 1000 lanes, the first call builds an index, and later ones have a fixed cost.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`.
   */
  async topLanes(options: TopLanesOptions = {}): Promise<LaneStatus[]> {
    const context = this[CONTEXT].requireOpen();
    return await readTopLanes(context.engine, context.queue, options);
  }

  /**
   * Returns up to 100 limiters that the queue's jobs wait for, one entry per key, the longest line first. The first ten
   * also say who holds their permits.
   */
  async limiters(): Promise<QueueLimiter[]> {
    const context = this[CONTEXT].requireOpen();
    return await readQueueLimiters(context.engine, context.queue);
  }

  /** Returns up to 1000 workers, most recently seen first. A killed worker stays listed for ten heartbeats. */
  async workers(): Promise<WorkerInfo[]> {
    const context = this[CONTEXT].requireOpen();
    return await readWorkers({ engine: context.engine, keys: context.keys });
  }

  /**
   * Returns all registered queue names in byte order. With `scan`, or if the registry is empty, also scans the keyspace
   * for queues created by other clients.
   */
  async queues(options: QueueNamesOptions = {}): Promise<string[]> {
    const context = this[CONTEXT].requireOpen();
    return await context.queries.queues(options);
  }
}
