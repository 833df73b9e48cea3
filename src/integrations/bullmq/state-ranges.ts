/** Counts and lists the jobs of a BullMQ state, which is a score range of one of the queue's sorted sets. */

import type { Bytes } from "../../protocol/bytes.ts";
import { readHash } from "./job-reads.ts";
import type { QueueStore, StoredJob } from "./queue-store.ts";
import type { RefReader } from "./ref-reader.ts";

type Range = readonly [key: string, min: string, max: string];

/** A sweep starts small, so that it is cheap if it finds nothing to do. No page keeps the server busy for long. */
const PAGE_MIN = 8;
const PAGE_MAX = 250;

export interface SweepOptions {
  readonly limit?: number | undefined;
  /** Ends a sweep of finished jobs at the first that finished later. */
  readonly finishedBy?: number;
}

const RANGES = new Map<string, Range>([
  ["wait", ["pending", "-inf", "(0.5"]],
  ["waiting", ["pending", "-inf", "(0.5"]],
  ["prioritized", ["pending", "0.5", "+inf"]],
  // The highest score belongs to deduplicated successors, which BullMQ does not show as jobs.
  ["delayed", ["schedule", "-inf", `(${Number.MAX_SAFE_INTEGER}`]],
  ["active", ["active", "-inf", "+inf"]],
  ["waiting-children", ["awaiting", "-inf", "+inf"]],
  ["completed", ["completed", "-inf", "+inf"]],
  ["failed", ["dead", "-inf", "+inf"]],
  ["repeat", ["series", "-inf", "+inf"]],
]);

export async function countState(store: QueueStore, type: string): Promise<number> {
  const range = RANGES.get(type);
  return range === undefined ? 0 : await store.command<number>("ZCOUNT", ...range);
}

/** `start` and `end` are inclusive, and count from the end if negative. */
async function listStateIds(
  store: QueueStore,
  type: string,
  start: number,
  end: number,
  asc: boolean,
): Promise<Bytes[]> {
  const range = RANGES.get(type);
  if (range === undefined) return [];
  const [key, min, max] = range;
  const size = start < 0 || end < -1 ? await countState(store, type) : 0;
  const first = start < 0 ? Math.max(0, size + start) : start;
  const count = end === -1 ? -1 : Math.max(0, (end < 0 ? size + end : end) - first + 1);
  if (count === 0) return [];
  // Older servers walk to an offset by score, but not to a rank.
  if (min === "-inf" && max === "+inf") {
    const ranks = [first, count < 0 ? -1 : first + count - 1, ...(asc ? [] : ["REV"])];
    return await store.command<Bytes[]>("ZRANGE", key, ...ranks);
  }
  const bounds = asc ? [min, max, "BYSCORE"] : [max, min, "BYSCORE", "REV"];
  return await store.command<Bytes[]>("ZRANGE", key, ...bounds, "LIMIT", first, count);
}

/** Like {@link listStateIds}, but returns each job's alias if it has one. */
export async function listStateRefs(
  reader: RefReader,
  type: string,
  { start, end, asc }: { start: number; end: number; asc: boolean },
): Promise<Bytes[]> {
  const range = RANGES.get(type);
  if (range === undefined) return [];
  const [key, min, max] = range;
  const { store } = reader;
  // Every lower bound is inclusive, and every upper bound exclusive.
  const outside = asc ? ["-inf", `(${min}`] : [max.slice(1), "+inf"];
  const [ids, ahead, size] = await Promise.all([
    listStateIds(store, type, start, end, asc),
    (asc ? min : max).endsWith("inf") ? 0 : store.command<number>("ZCOUNT", key, ...outside),
    start < 0 ? countState(store, type) : 0,
  ]);
  return await reader.read(type, ids, {
    key,
    rank: ahead + Math.max(0, size + start),
    asc,
    isWhole: start === 0 && end === -1,
  });
}

/** What a sweep's visitors read. A plain command costs the server a fraction of a `peek` step. */
const SWEPT_FIELDS = ["state", "alias", "opts", "started_at", "finished_at", "parent", "parent_queue", "parent_as"];

/**
 * Visits the jobs of a state in pages, oldest first, until `limit` have left it. `visit` returns whether its job left.
 * It looks at no more jobs than the state had at the start.
 */
export async function sweepState(
  store: QueueStore,
  type: string,
  visit: (job: StoredJob) => Promise<boolean>,
  { limit = Number.POSITIVE_INFINITY, finishedBy = Number.POSITIVE_INFINITY }: SweepOptions = {},
): Promise<void> {
  let unseen = await countState(store, type);
  let [kept, left] = [0, 0];
  for (let pageSize = PAGE_MIN; unseen > 0 && left < limit; pageSize = Math.min(pageSize * 4, PAGE_MAX)) {
    const size = Math.min(unseen, pageSize, limit - left);
    const ids = await listStateIds(store, type, kept, kept + size - 1, true);
    const page = (await Promise.all(ids.map((id) => readHash(store, id, SWEPT_FIELDS)))).filter(
      (job) => job !== undefined,
    );
    const jobs = page.filter((job) => !(Number(job.finished_at) > finishedBy));
    const gone = (await Promise.all(jobs.map(visit))).filter(Boolean).length;
    if (jobs.length < page.length) return;
    unseen -= size;
    kept += jobs.length - gone;
    left += gone;
  }
}
