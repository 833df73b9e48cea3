/**
 * `g:<lane>:away` lists jobs that belong to a lane while they wait outside it.
 *
 * An exclusive job has the score 0 (implicit-lanes.ts). A delayed job that counts towards the lane's cap
 * is scored with its due time, so the entries that older scripts leave behind collect at the start. A job that waits
 * for a named limiter has the score 1, which sorts those jobs by ID.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { laneAwayKey, scheduleKey } from "../keys.ts";
import { readDueTime } from "../states/schedule.ts";

/** Maximum outdated entries deleted with each job that leaves the list. */
const PRUNED_MAX = 10;

/** Lists a scheduled job. Never raises, so it may follow a write. @cold */
export function indexDelayed(s: Server, base: Bytes, id: Bytes, lane: Bytes, due: number): void {
  const key = laneAwayKey(base, lane);
  const type = s.holds(key);
  if (type === "zset" || type === "none") s.call("ZADD", key, Math.max(1, due), id);
}

/** Lists a job that waits for a limiter, unless it is listed as exclusive. */
export function indexLimited(s: Server, base: Bytes, id: Bytes, lane: Bytes): void {
  if (s.call("ZSCORE", laneAwayKey(base, lane), id) !== "0") s.call("ZADD", laneAwayKey(base, lane), 1, id);
}

export function isListedAsLimited(s: Server, base: Bytes, id: Bytes, lane: Bytes): boolean {
  return s.call("ZSCORE", laneAwayKey(base, lane), id) === "1";
}

/** Lists a job that no longer waits for a limiter as delayed. */
export function reindexAsDelayed(s: Server, base: Bytes, id: Bytes, lane: Bytes, due: number): void {
  s.call("ZADD", laneAwayKey(base, lane), Math.max(2, due), id);
}

export function countLimited(s: Server, base: Bytes, lane: Bytes): number {
  return s.call("ZCOUNT", laneAwayKey(base, lane), 1, 1);
}

/** Returns a lane's oldest job that waits for a limiter, or an empty list. */
export function firstLimited(s: Server, base: Bytes, lane: Bytes): Bytes[] {
  return s.call("ZRANGE", laneAwayKey(base, lane), 1, 1, "BYSCORE", "LIMIT", 0, 1);
}

/** Counts a lane's listed jobs. An outdated list counts as empty, because it could keep the lane full for good. */
export function countDelayed(s: Server, base: Bytes, lane: Bytes): number {
  const key = laneAwayKey(base, lane);
  const first = s.call("ZRANGE", key, 0, 0);
  return first.length === 0 || readDueTime(s, base, first[0]) === false ? 0 : s.call("ZCARD", key);
}

/** Deletes the first entries of delayed jobs while they are not scheduled. @cold */
function pruneDelayed(s: Server, base: Bytes, key: Bytes): void {
  const type = s.holds(scheduleKey(base));
  if (type !== "zset" && type !== "none") return;
  for (const id of s.call("ZRANGE", key, 1, "+inf", "BYSCORE", "LIMIT", 0, PRUNED_MAX)) {
    if (readDueTime(s, base, id) !== false) return;
    s.call("ZREM", key, id);
  }
}

/** Takes a job off its lane's list. Never raises, so it may follow a write. @cold */
export function endAbsence(s: Server, base: Bytes, id: Bytes, lane: Bytes): void {
  const key = laneAwayKey(base, lane);
  if (s.holds(key) !== "zset") return;
  s.call("ZREM", key, id);
  pruneDelayed(s, base, key);
}

/** Returns the first `count` listed jobs. Exclusive jobs come first. */
export function firstAway(s: Server, base: Bytes, lane: Bytes, count: number): Bytes[] {
  return s.call("ZRANGE", laneAwayKey(base, lane), 0, count - 1);
}

export function hasAwayJobs(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("ZCARD", laneAwayKey(base, lane)) > 0;
}

export function unindexAway(s: Server, base: Bytes, lane: Bytes, id: Bytes): void {
  s.call("ZREM", laneAwayKey(base, lane), id);
}

export function typeCheckAway(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZCARD", laneAwayKey(base, lane));
}
