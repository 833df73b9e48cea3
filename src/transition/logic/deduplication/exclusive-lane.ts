/**
 * The lanes of `singleton` and `stately` jobs, whose limit of 1 goes away with their last job.
 *
 * Such a job is marked in its `opts`. `gimplicit` lists its lane, scored by when to check it next. An odd score means
 * that an add set the limit, so that it may be dropped. Jobs that are outside the lane and do not hold it, because they
 * are delayed or were retried, are listed in `g:<lane>:away`.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  activeCountsKey,
  implicitLanesKey,
  jobKey,
  laneAwayKey,
  laneHoldKey,
  laneKey,
  laneLimitsKey,
  orderedLanesKey,
} from "../../store/keys.ts";
import { NUMBER_MAX } from "../bound.ts";
import { hasTenancy } from "../enqueue/backlog.ts";
import { isOrdered, readLanes, setLimit } from "../lane/lane.ts";
import { DEDUPLICATION_LANE, markDeduplicationLane, setFlag } from "../lane/lane-defaults.ts";
import { isExclusive } from "./exclusive-job.ts";

/** The time until a lane is checked again, and the time if it only has jobs that are away. */
const CHECK_MS = 2000;
const AWAY_CHECK_MS = 60000;

/** Entries of `away` that one check examines. */
const AWAY_SCANS = 10;

/** Whether a started job blocks its lane while it is not running. Call before the first write. */
export function keepsLane(s: Server, base: Bytes, id: Bytes, group: Bytes | false): boolean {
  if (group === false) return false;
  if (isOrdered(s, base, group)) return true;
  return s.call("HGET", laneLimitsKey(base), group) === "1" && isExclusive(s.call("HGET", jobKey(base, id), "opts"));
}

function isOdd(s: Server, score: Bytes | false): boolean {
  return score !== false && s.int(score, 0, NUMBER_MAX) && Math.floor(s.num(score) / 2) * 2 !== s.num(score);
}

/** Deletes before writing, so that it works at `maxmemory`. */
function checkIn(s: Server, base: Bytes, lane: Bytes, ms: number, ownsLimit: boolean): void {
  s.call("ZREM", implicitLanesKey(base), lane);
  s.call("ZADD", implicitLanesKey(base), Math.floor((s.now() + ms) / 2) * 2 + (ownsLimit ? 1 : 0), lane);
}

/** Type-checks the keys that {@link listExclusive} writes. @cold */
export function readExclusive(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZCARD", implicitLanesKey(base));
  s.call("ZCARD", laneAwayKey(base, lane));
}

/** Lists a job's lane, and the job `away` unless that is empty. `isNewLimit`: this call has set the limit. @cold */
export function listExclusive(s: Server, base: Bytes, lane: Bytes, away: Bytes, isNewLimit: boolean): void {
  const key = implicitLanesKey(base);
  if (isNewLimit || s.call("ZSCORE", key, lane) === false) {
    s.call("ZADD", key, Math.floor((s.now() + CHECK_MS) / 2) * 2 + (isNewLimit ? 1 : 0), lane);
  }
  if (away !== "") s.call("ZADD", laneAwayKey(base, lane), 0, away);
}

/** Gives a retried job's lane its limit back. Call before any other write. @cold */
export function restoreExclusive(s: Server, base: Bytes, id: Bytes, lane: Bytes): void {
  readExclusive(s, base, lane);
  const isNewLimit = s.call("HEXISTS", laneLimitsKey(base), lane) === 0;
  if (isNewLimit) setLimit(s, base, lane, 1);
  else s.call("ZREM", laneAwayKey(base, lane), id);
  listExclusive(s, base, lane, id, isNewLimit);
  if (hasTenancy(s, base)) markDeduplicationLane(s, base, lane);
}

/** Whether a lane's limit would be dropped. Call before the first write. */
export function isLimitImplicit(s: Server, base: Bytes, lane: Bytes): boolean {
  return isOdd(s, s.call("ZSCORE", implicitLanesKey(base), lane));
}

/** Makes an implicit limit an explicit setting, which stays. */
export function keepLimit(s: Server, base: Bytes, lane: Bytes): void {
  checkIn(s, base, lane, CHECK_MS, false);
}

/**
 * Forgets listed jobs that older scripts have finished. Returns the time until the next check, or 0 if none is left.
 */
function pruneAway(s: Server, base: Bytes, lane: Bytes): number {
  const key = laneAwayKey(base, lane);
  let isAway = false;
  for (const id of s.call("ZRANGE", key, 0, AWAY_SCANS - 1)) {
    const state = s.branded(id) ? s.call("HGET", jobKey(base, id), "state") : false;
    if (state === false || state === "dead" || state === "completed") s.call("ZREM", key, id);
    else isAway = true;
  }
  return isAway ? AWAY_CHECK_MS : s.call("ZCARD", key) > 0 ? CHECK_MS : 0;
}

/** Whether a lane is that of a scheduler with the overlap policy `queue`. It is listed once the scheduler is gone. */
export function isSchedulerLane(lane: Bytes): boolean {
  return lane.indexOf("repeat:") === 0;
}

/** Whether a lane has waiting, running or suspended jobs. */
export function isInUse(s: Server, base: Bytes, lane: Bytes): boolean {
  if (s.call("ZCARD", laneKey(base, lane)) > 0 || s.call("HEXISTS", activeCountsKey(base), lane) === 1) return true;
  return s.call("ZCARD", laneHoldKey(base, lane)) > 0;
}

/** Whether a lane is due for {@link dropUnusedLanes}. */
export function hasLaneToCheck(s: Server, base: Bytes): boolean {
  return s.call("ZRANGEBYSCORE", implicitLanesKey(base), "-inf", s.now(), "LIMIT", 0, 1).length > 0;
}

/** Checks up to `most` due lanes, and drops the implicit limits of those without jobs. Returns how many. @cold */
export function dropUnusedLanes(s: Server, base: Bytes, most: number): number {
  const call = s.call;
  const key = implicitLanesKey(base);
  const lanes = call("ZRANGEBYSCORE", key, "-inf", s.now(), "LIMIT", 0, most);
  // However many lanes are in use, about 1000 are checked per second.
  const waitMs = Math.max(CHECK_MS, call("ZCARD", key));
  for (const lane of lanes) {
    const isLane = s.name(lane);
    const ownsLimit = isLane && isLimitImplicit(s, base, lane);
    if (isLane) readLanes(s, base, [lane], 1);
    const awayMs = isLane ? pruneAway(s, base, lane) : 0;
    if (isLane && isInUse(s, base, lane)) checkIn(s, base, lane, waitMs, ownsLimit);
    else if (awayMs > 0) checkIn(s, base, lane, Math.max(waitMs, awayMs), ownsLimit);
    else {
      if (ownsLimit && isSchedulerLane(lane)) {
        // Unlisted first, so that a missing permission for `SREM` does not block the lanes behind it.
        call("ZREM", key, lane);
        call("SREM", orderedLanesKey(base), lane);
      }
      if (ownsLimit && call("HGET", laneLimitsKey(base), lane) === "1" && !isOrdered(s, base, lane)) {
        setLimit(s, base, lane, 0);
      }
      if (isLane && call("HEXISTS", laneLimitsKey(base), lane) === 0) setFlag(s, base, lane, DEDUPLICATION_LANE, false);
      call("ZREM", key, lane);
    }
  }
  return lanes.length;
}
