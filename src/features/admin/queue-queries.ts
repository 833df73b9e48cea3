/** Read-only queries over a whole queue: pages of IDs, the oldest job and throughput. */

import type { AbortOptions } from "../../core/support/abort.ts";
import { PAGE_JOBS_DEFAULT, PAGE_JOBS_MAX, THROUGHPUT_MINUTES_DEFAULT } from "../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { THROUGHPUT_MINUTES_MAX } from "../../protocol/shared-values.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { type IdPage, readIdPage } from "../command/id-page.ts";
import { Jobs } from "../command/job-commands.ts";
import { readEach } from "../command/job-place.ts";
import { indexedTopLanes } from "../command/lane-index.ts";
import { laneNamePages } from "../command/lane-names.ts";
import { readPendingPage } from "../command/pending-ids.ts";
import { earlier, readOldestReadyTime } from "../command/ready-time.ts";
import { readServerNow } from "../command/server-clock.ts";
import type { SetEnds } from "../command/set-ends.ts";
import { assertListedState, type ListedState } from "../command/state-names.ts";
import { readOldestLimitedJobs } from "../permits/limiter-lines.ts";
import { badOption, listKey } from "./list-key.ts";
import type { RegistrySource } from "./worker-registry.ts";

/** Of many lanes, only this number with the oldest next jobs are searched for the oldest job. */
const OLDEST_LANES = 100;

/** Pagination options. */
export interface PageOptions extends AbortOptions {
  /** The cursor from the previous page. Omit it for the first page. */
  readonly cursor?: string | undefined;
  /** Page size, 1 to 1000; default 100. */
  readonly limit?: number | undefined;
  /** `first` lists in queue order and `last` in reverse, within each lane. Default `first`. */
  readonly from?: "first" | "last" | undefined;
  /** For `pending` only: lists only this lane. `undefined` throws: leave it out for all lanes. */
  readonly lane?: string;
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

/** Returns a page of job IDs in a state. */
export async function listIds(
  { engine, keys }: RegistrySource,
  state: ListedState,
  options: PageOptions,
  ends?: SetEnds,
): Promise<IdPage> {
  assertListedState(state);
  assertKnownOptions(options, { owner: "a page", known: ["cursor", "limit", "from", "lane", "signal"] });
  const { limit = PAGE_JOBS_DEFAULT, from = "first", cursor } = options;
  assertWhole(limit, "limit", { min: 1, max: PAGE_JOBS_MAX });
  if (from !== "first" && from !== "last") throw badOption("from", from, "must be first or last");
  const request = { cursor, limit, ascending: from === "first" };
  if (state === "pending" && options.lane === undefined) return await readPendingPage(engine, keys, request, ends);
  return await readIdPage(engine, { ...request, key: listKey(keys, state, options.lane) }, ends?.readPage);
}

/** Returns the ms that the longest-waiting job has been ready, or `undefined` if none is waiting. */
export async function readOldestPendingAge(
  { engine, keys }: RegistrySource,
  options: { readonly lane?: string } = {},
): Promise<number | undefined> {
  assertKnownOptions(options, { owner: "oldestPendingAge", known: ["lane"] });
  let oldest = await readOldestReadyTime(engine, keys, listKey(keys, "pending", options.lane));
  const lane = options.lane === undefined ? undefined : bytesOf(options.lane);
  for (const job of await readOldestLimitedJobs(engine, keys.queue, lane)) oldest = earlier(oldest, job.readyAt);
  if (lane === undefined) {
    const indexed = await indexedTopLanes(engine, keys, "ages", OLDEST_LANES);
    for await (const names of indexed === undefined ? laneNamePages(engine, keys) : [indexed]) {
      const times = await readEach(names, (name) => readOldestReadyTime(engine, keys, laneKey(keys.base, name)));
      oldest = times.reduce(earlier, oldest);
    }
  }
  return oldest === undefined ? undefined : Math.max(0, (await readServerNow(engine)) - oldest);
}

/** Returns finished-job counts per minute, oldest first, including the current minute. */
export async function readThroughput(
  { engine, keys: { queue } }: RegistrySource,
  options: { readonly minutes?: number },
): Promise<MinuteCount[]> {
  assertKnownOptions(options, { owner: "throughput", example: "throughput({ minutes: 60 })", known: ["minutes"] });
  const { minutes = THROUGHPUT_MINUTES_DEFAULT } = options;
  assertWhole(minutes, "minutes", { min: 1, max: THROUGHPUT_MINUTES_MAX });
  const jobs = new Jobs(engine);
  const [nowMs, cancelled, failedCleanUps, completed, failed] = await Promise.all([
    readServerNow(engine),
    jobs.getMinutes(queue, "cancelled"),
    jobs.getMinutes(queue, "failed_clean_ups"),
    jobs.getMinutes(queue, "completed"),
    jobs.getMinutes(queue, "failed"),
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
