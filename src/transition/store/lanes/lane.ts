/**
 * Lane bookkeeping.
 *
 * Invariant: a lane is on `ring` or in its overflow when it has waiting jobs, is under its limit, and is neither paused
 * nor rate-limited (limits/cooldowns.ts). Each step updates the ring only when it changes that condition, so
 * membership never needs a search.
 *
 * An ordered lane has limit 1. A started job counts as active while it waits for a retry, then returns to the front, so
 * no job overtakes it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { laneKey, metaKey } from "../keys.ts";
import { isThrottled, typeCheckCooldowns } from "../limits/cooldowns.ts";
import { addActiveInLane, clearActiveCount, countActiveInLane, storedActiveCount } from "./active-counts.ts";
import { dropInheritedLimit } from "./inherited-limits.ts";
import { inheritsOrder } from "./lane-defaults.ts";
import { hasLaneIndex, laneChanged, unindexLane } from "./lane-index.ts";
import { laneDepth } from "./lane-jobs.ts";
import {
  clearLaneLimit,
  hasOwnOrder,
  isLanePaused,
  isUnderLimit,
  storedLaneLimit,
  writeLaneLimit,
} from "./lane-settings.ts";
import { leaveOverflow } from "./overflow.ts";
import { joinRing, leaveRing, typeCheckRing } from "./ring.ts";

/** The score of a started job in an ordered lane, which sorts before priority 0. */
export const BEGUN_SCORE = -1;

/** Whether a lane is unpaused, under its concurrency limit, and neither rate-limited nor in the overflow. */
export function isServable(s: Server, base: Bytes, group: Bytes): boolean {
  return isUnderLimit(s, base, group) && !isThrottled(s, base, group);
}

/** Type-checks the keys of each distinct lane at every `step`-th position. Call before the first write. */
export function readLanes(s: Server, base: Bytes, groups: Bytes[], step: number): void {
  const stop = groups.length;
  if (stop === 0) return;
  const seen: Record<string, boolean> = {};
  typeCheckRing(s, base);
  typeCheckCooldowns(s, base);
  isLanePaused(s, base, groups[0]);
  storedLaneLimit(s, base, groups[0]);
  storedActiveCount(s, base, groups[0]);
  for (let i = 0; i < stop; i += step) {
    const lane = laneKey(base, groups[i]);
    if (seen[lane] !== true) {
      seen[lane] = true;
      s.call("ZCARD", lane);
    }
  }
}

/** Whether a job's lane is strictly ordered, by itself or by default. Call before the first write. */
export function isOrdered(s: Server, base: Bytes, group: Bytes | false): boolean {
  if (group === false) return false;
  if (hasOwnOrder(s, base, group)) return true;
  return s.call("HEXISTS", metaKey(base), "lane_ordered") === 1 && inheritsOrder(s, base, group);
}

/** Adds a job to its lane. A claimable lane joins the ring with its first job. */
export function enterLane(s: Server, base: Bytes, group: Bytes, id: Bytes, score: number): void {
  const call = s.call;
  const lane = laneKey(base, group);
  const added = call("ZADD", lane, score, id);
  laneChanged(s, base, group);
  if (added === 1 && laneDepth(s, base, group) === 1 && isServable(s, base, group)) joinRing(s, base, group);
}

/** Removes a waiting job from its lane. An emptied lane leaves the ring. */
export function leaveLane(s: Server, base: Bytes, group: Bytes, id: Bytes): number {
  const call = s.call;
  const lane = laneKey(base, group);
  const removed = call("ZREM", lane, id);
  if (removed === 0) return 0;
  if (laneDepth(s, base, group) > 0) {
    laneChanged(s, base, group);
    return 1;
  }
  if (hasLaneIndex(s, base)) {
    unindexLane(s, base, group);
    if (leaveOverflow(s, base, group)) return 1;
  }
  // A rate-limited lane may be on the ring too, because `GENQUEUE` cannot see rates.
  if (isUnderLimit(s, base, group)) leaveRing(s, base, group, 1);
  return 1;
}

/** Decrements the active count. A lane that drops below its limit rejoins the ring. */
export function releaseLane(s: Server, base: Bytes, group: Bytes): void {
  const active = addActiveInLane(s, base, group, -1);
  if (active <= 0) clearActiveCount(s, base, group);
  const limit = storedLaneLimit(s, base, group);
  if (limit === false) return;
  const ceiling = s.num(limit);
  if (active >= ceiling || active + 1 < ceiling) return;
  dropInheritedLimit(s, base, group);
  if (laneDepth(s, base, group) === 0) return;
  if (isLanePaused(s, base, group) || isThrottled(s, base, group)) return;
  joinRing(s, base, group);
}

/** Increments the active count for a lane job claimed from `pending`. A lane that reaches its limit leaves the ring. */
export function occupyLane(s: Server, base: Bytes, group: Bytes): void {
  const active = addActiveInLane(s, base, group, 1);
  const limit = storedLaneLimit(s, base, group);
  if (limit === false || active !== s.num(limit)) return;
  if (laneDepth(s, base, group) > 0) leaveRing(s, base, group, 1);
}

/** Sets a lane's limit (0 for none) and updates the ring. All reads precede the first write, which uses no memory. */
export function setLimit(s: Server, base: Bytes, group: Bytes, limit: number): void {
  const before = storedLaneLimit(s, base, group);
  const active = countActiveInLane(s, base, group);
  const mayWait = !isLanePaused(s, base, group) && !isThrottled(s, base, group);
  const waits = mayWait && laneDepth(s, base, group) > 0;
  typeCheckRing(s, base);
  const was = waits && (before === false || active < s.num(before));
  const is = waits && (limit === 0 || active < limit);
  clearLaneLimit(s, base, group);
  if (limit > 0) writeLaneLimit(s, base, group, limit);
  if (was && !is) leaveRing(s, base, group, 1);
  if (is && !was) joinRing(s, base, group);
}

/** Changes the score of a job that is already in its lane. */
export function rescoreInLane(s: Server, base: Bytes, lane: Bytes, id: Bytes, score: number): void {
  s.call("ZADD", laneKey(base, lane), score, id);
}

/** Adds a job of priority 0 without updating the ring or the index, for `GENQUEUE`, which declares few keys. */
export function addToLaneOnly(s: Server, base: Bytes, lane: Bytes, id: Bytes): void {
  s.call("ZADD", laneKey(base, lane), 0, id);
}
