/** Read-only queries over a whole queue: pages of IDs, the oldest job, throughput and queue names. */

import type { Engine } from "../../core/engine/engine.ts";
import { THROUGHPUT_MINUTES_DEFAULT } from "../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { THROUGHPUT_MINUTES_MAX } from "../../protocol/shared-values.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { type IdPage, readIdPage } from "../command/id-page.ts";
import type { Jobs } from "../command/job-commands.ts";
import { indexedTopLanes } from "../command/lane-index.ts";
import { laneNamePages } from "../command/lane-names.ts";
import { readPendingPage } from "../command/pending-ids.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { type QueueNamesOptions, readQueueNames } from "../command/queue-names.ts";
import { earlier, readOldestReadyTime } from "../command/ready-time.ts";
import { readServerNow } from "../command/server-clock.ts";
import { assertListedState, type ListedState } from "../command/state-names.ts";
import { readOldestLimitedJobs } from "../permits/limiter-lines.ts";
import { badOption, listKey } from "./list-key.ts";

/** Default and maximum page size of {@link QueueQueries.listIds}. */
const PAGE_DEFAULT = 100;
const PAGE_MAX = 1000;

/** Of many lanes, only this number with the oldest next jobs are searched for the oldest job. */
const OLDEST_LANES = 100;

/** Lanes read concurrently. */
const LANES_AT_ONCE = 200;

/** Pagination options. */
export interface PageOptions {
  /** The cursor from the previous page. Omit it for the first page. */
  readonly cursor?: string | undefined;
  /** Page size, 1 to 1000; default 100. */
  readonly limit?: number | undefined;
  /** `first` lists in queue order and `last` in reverse, within each lane. Default `first`. */
  readonly from?: "first" | "last" | undefined;
  /** For `pending` only: lists only this lane. */
  readonly lane?: string | undefined;
}

/** Counts of jobs that finished in one minute. */
export interface MinuteCount {
  /** The beginning of the minute, in server ms. */
  readonly atMs: number;
  readonly completed: number;
  /** Jobs that died. */
  readonly failed: number;
  /** Those of them that were cancelled. */
  readonly cancelled: number;
  /** Those of them whose clean-up failed. */
  readonly failedCleanUps: number;
}

const MINUTE_MS = 60_000;

/** The read-only queries of one queue. */
export class QueueQueries {
  readonly #jobs: Jobs;
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #keys: QueueKeys;

  constructor(engine: Engine, jobs: Jobs, queue: string) {
    this.#engine = engine;
    this.#jobs = jobs;
    this.#queue = queue;
    this.#keys = new QueueKeys(queue);
  }

  /** Returns a page of job IDs in a state. */
  async listIds(state: ListedState, options: PageOptions = {}): Promise<IdPage> {
    assertListedState(state);
    assertKnownOptions(options, { owner: "a page", known: ["cursor", "limit", "from", "lane"] });
    const { limit = PAGE_DEFAULT, from = "first", cursor } = options;
    assertWhole(limit, "limit", { min: 1, max: PAGE_MAX });
    if (from !== "first" && from !== "last") throw badOption("from", from, "must be first or last");
    const request = { cursor, limit, ascending: from === "first" };
    if (state === "pending" && options.lane === undefined)
      return await readPendingPage(this.#engine, this.#keys, request);
    return await readIdPage(this.#engine, { ...request, key: listKey(this.#keys, state, options.lane) });
  }

  /** Returns the ms that the longest-waiting job has been ready, or `undefined` if none is waiting. */
  async oldestPendingAge(options: { readonly lane?: string } = {}): Promise<number | undefined> {
    assertKnownOptions(options, { owner: "oldestPendingAge", known: ["lane"] });
    let oldest = await this.#oldestIn(listKey(this.#keys, "pending", options.lane));
    const lane = options.lane === undefined ? undefined : bytesOf(options.lane);
    for (const job of await readOldestLimitedJobs(this.#engine, this.#queue, lane))
      oldest = earlier(oldest, job.readyAt);
    if (options.lane === undefined) {
      const indexed = await indexedTopLanes(this.#engine, this.#keys, "ages", OLDEST_LANES);
      for await (const names of indexed === undefined ? laneNamePages(this.#engine, this.#keys) : [indexed]) {
        for (let at = 0; at < names.length; at += LANES_AT_ONCE) {
          const some = names
            .slice(at, at + LANES_AT_ONCE)
            .map((name) => this.#oldestIn(laneKey(this.#keys.base, name)));
          for (const age of await Promise.all(some)) oldest = earlier(oldest, age);
        }
      }
    }
    return oldest === undefined ? undefined : Math.max(0, (await readServerNow(this.#engine)) - oldest);
  }

  /** Returns finished-job counts per minute, oldest first, including the current minute. */
  async throughput(options: { readonly minutes?: number } = {}): Promise<MinuteCount[]> {
    assertKnownOptions(options, { owner: "throughput", example: "throughput({ minutes: 60 })", known: ["minutes"] });
    const { minutes = THROUGHPUT_MINUTES_DEFAULT } = options;
    assertWhole(minutes, "minutes", { min: 1, max: THROUGHPUT_MINUTES_MAX });
    const [nowMs, cancelled, failedCleanUps, completed, failed] = await Promise.all([
      readServerNow(this.#engine),
      this.#jobs.getMinutes(this.#queue, "cancelled"),
      this.#jobs.getMinutes(this.#queue, "failed_clean_ups"),
      this.#jobs.getMinutes(this.#queue, "completed"),
      this.#jobs.getMinutes(this.#queue, "failed"),
    ]);
    const last = Math.floor(nowMs / MINUTE_MS);
    return Array.from({ length: minutes }, (_, at) => {
      const minute = last - minutes + 1 + at;
      return {
        atMs: minute * MINUTE_MS,
        completed: completed.get(minute) ?? 0,
        failed: failed.get(minute) ?? 0,
        cancelled: cancelled.get(minute) ?? 0,
        failedCleanUps: failedCleanUps.get(minute) ?? 0,
      };
    });
  }

  /** Returns all queue names in byte order. */
  async queues(options: QueueNamesOptions = {}): Promise<string[]> {
    return await readQueueNames(this.#engine, options);
  }

  #oldestIn(key: Bytes): Promise<number | undefined> {
    return readOldestReadyTime(this.#engine, this.#keys, key);
  }
}
