/**
 * Lane bookkeeping.
 *
 * Invariant: a lane is on `ring` or in its overflow when it has waiting jobs, is under its limit, and is neither paused
 * nor rate-limited (limits/cooldowns.ts). Each step updates the ring only when it changes that condition, so
 * membership needs no search, unless a later release shares the queue (inherited-limits.ts).
 *
 * An ordered lane has limit 1. A started job counts as active while it waits for a retry, then returns to the front, so
 * no job overtakes it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { laneKey } from "../keys.ts";
import { countThrottled, isThrottled } from "../limits/cooldowns.ts";
import { hasSetting } from "../settings.ts";
import { addActiveInLane, clearActiveCount, countActiveInLane, storedActiveCount } from "./active-counts.ts";
import { dropInheritedLimit, mayLackCopy } from "./inherited-limits.ts";
import { inheritsOrder } from "./lane-defaults.ts";
import { hasLaneIndex, laneChanged, unindexLane } from "./lane-index.ts";
import { laneDepth } from "./lane-jobs.ts";
import {
  clearLaneLimit,
  countBlockingKeys,
  hasOwnOrder,
  isLanePaused,
  isUnderLimit,
  mayHaveBlockedLanes,
  storedLaneLimit,
  typeCheckLanePause,
  writeLaneLimit,
} from "./lane-settings.ts";
import { leaveOverflow } from "./overflow.ts";
import { joinRing, leaveRing, typeCheckRing } from "./ring.ts";

/** Whether a lane is unpaused, under its concurrency limit, and neither rate-limited nor in the overflow. */
export function isServable(s: Server, base: Bytes, lane: Bytes): boolean {
  return isUnderLimit(s, base, lane) && !isThrottled(s, base, lane);
}

/** Type-checks the keys of each distinct lane at every `step`-th position. Call before the first write. */
export function readLanes(s: Server, base: Bytes, lanes: Bytes[], step: number): void {
  const stop = lanes.length;
  if (stop === 0) return;
  const seen: Record<string, boolean> = {};
  typeCheckRing(s, base);
  storedActiveCount(s, base, lanes[0]);
  // Most queues have none of these three keys. Each is read only while one that exists is unaccounted for.
  let unchecked = countBlockingKeys(s, base);
  if (unchecked > 0 && countThrottled(s, base) > 0) unchecked -= 1;
  if (unchecked > 0 && storedLaneLimit(s, base, lanes[0]) !== false) unchecked -= 1;
  if (unchecked > 0) typeCheckLanePause(s, base, lanes[0]);
  for (let i = 0; i < stop; i += step) {
    const key = laneKey(base, lanes[i]);
    if (seen[key] !== true) {
      seen[key] = true;
      s.call("ZCARD", key);
    }
  }
}

/** Whether a job's lane is strictly ordered, by itself or by default. Call before the first write. */
export function isOrdered(s: Server, base: Bytes, lane: Bytes | false): boolean {
  if (lane === false) return false;
  if (hasOwnOrder(s, base, lane)) return true;
  return hasSetting(s, base, "lane_ordered") && inheritsOrder(s, base, lane);
}

/** Adds a job to its lane. A claimable lane joins the ring with its first job. */
export function enterLane(s: Server, base: Bytes, lane: Bytes, id: Bytes, score: number): void {
  const call = s.call;
  const key = laneKey(base, lane);
  const added = call("ZADD", key, score, id);
  laneChanged(s, base, lane);
  if (added !== 1 || call("ZCARD", key) !== 1) return;
  if (!mayHaveBlockedLanes(s, base) || isServable(s, base, lane)) joinRing(s, base, lane);
}

/** Removes a waiting job from its lane. An emptied lane leaves the ring. */
export function leaveLane(s: Server, base: Bytes, lane: Bytes, id: Bytes): number {
  const call = s.call;
  const key = laneKey(base, lane);
  const removed = call("ZREM", key, id);
  if (removed === 0) return 0;
  if (call("ZCARD", key) > 0) {
    laneChanged(s, base, lane);
    return 1;
  }
  if (hasLaneIndex(s, base)) {
    unindexLane(s, base, lane);
    if (leaveOverflow(s, base, lane)) return 1;
  }
  // A rate-limited lane may be on the ring too, because `GENQUEUE` cannot see rates.
  if (isUnderLimit(s, base, lane)) leaveRing(s, base, lane, 1);
  return 1;
}

/** Decrements the active count. A lane that drops below its limit rejoins the ring. */
export function releaseLane(s: Server, base: Bytes, lane: Bytes): void {
  const active = addActiveInLane(s, base, lane, -1);
  if (active <= 0) clearActiveCount(s, base, lane);
  const limit = storedLaneLimit(s, base, lane);
  if (limit !== false && active >= s.num(limit)) return;
  if (limit !== false && active + 1 >= s.num(limit)) dropInheritedLimit(s, base, lane);
  else if (!mayLackCopy(s, base, lane)) return;
  if (laneDepth(s, base, lane) === 0) return;
  if (isLanePaused(s, base, lane) || isThrottled(s, base, lane)) return;
  joinRing(s, base, lane);
}

/** Increments the active count for a lane job claimed from `pending`. A lane that reaches its limit leaves the ring. */
export function occupyLane(s: Server, base: Bytes, lane: Bytes): void {
  const active = addActiveInLane(s, base, lane, 1);
  const limit = storedLaneLimit(s, base, lane);
  if (limit === false || active !== s.num(limit)) return;
  if (laneDepth(s, base, lane) > 0) leaveRing(s, base, lane, 1);
}

/** Sets a lane's limit (0 for none) and updates the ring. All reads precede the first write, which uses no memory. */
export function setLimit(s: Server, base: Bytes, lane: Bytes, limit: number): void {
  const before = storedLaneLimit(s, base, lane);
  const active = countActiveInLane(s, base, lane);
  const mayWait = !isLanePaused(s, base, lane) && !isThrottled(s, base, lane);
  const waits = mayWait && laneDepth(s, base, lane) > 0;
  typeCheckRing(s, base);
  const was = waits && (before === false || active < s.num(before));
  const is = waits && (limit === 0 || active < limit);
  clearLaneLimit(s, base, lane);
  if (limit > 0) writeLaneLimit(s, base, lane, limit);
  if (was && !is) leaveRing(s, base, lane, 1);
  if (is && !was) joinRing(s, base, lane);
}

/** Leaves the ring and the index as they are: for a job that is in its lane, or `GENQUEUE`, which declares few keys. */
export function writeLaneScore(s: Server, base: Bytes, lane: Bytes, id: Bytes, score: number): void {
  s.call("ZADD", laneKey(base, lane), score, id);
}
