/**
 * Lane bookkeeping.
 *
 * Invariant: a lane is on `ring` or in its overflow when it has waiting jobs, is under its limit, and is neither paused
 * nor rate-limited (rate-limit/limit.ts). Each step updates the ring only when it changes that condition, so
 * membership never needs a search.
 *
 * An ordered lane has limit 1. A started job counts as active while it waits for a retry, then returns to the front, so
 * no job overtakes it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  activeCountsKey,
  exemptLanesKey,
  inheritedLimitsKey,
  laneKey,
  laneLimitsKey,
  metaKey,
  orderedLanesKey,
  pausedLanesKey,
  restKey,
  ringKey,
} from "../../store/keys.ts";
import { isThrottled } from "../rate-limit/limit.ts";
import { countOf } from "../row.ts";
import { dropInheritedLimit } from "./inherited-limit.ts";
import { inheritsOrder } from "./lane-defaults.ts";
import { hasLaneIndex, laneChanged, unindexLane } from "./lane-index.ts";
import { isUnderLimit } from "./lane-limit.ts";
import { leaveOverflow } from "./overflow.ts";
import { joinRing, leaveRing } from "./ring.ts";

/** Maximum lanes per setting, so that abandoned lanes cannot fill the server. */
export const LANE_SETTINGS_MAX = 100000;

/** The error for too many lane settings. */
export const SETTINGS_FULL = "EMQFULL settings of lanes";

/** The score of a started job in an ordered lane, which sorts before priority 0. */
export const BEGUN_SCORE = -1;

/** Whether a lane is unpaused, under its concurrency limit, and neither rate-limited nor in the overflow. */
export function isServable(s: Server, base: Bytes, group: Bytes): boolean {
  return isUnderLimit(s, base, group) && !isThrottled(s, base, group);
}

/** Type-checks the keys of each distinct lane at every `step`-th position. Call before the first write. */
export function readLanes(s: Server, base: Bytes, groups: Bytes[], step: number): void {
  const call = s.call;
  const stop = groups.length;
  if (stop === 0) return;
  const seen: Record<string, boolean> = {};
  call("LLEN", ringKey(base));
  call("ZCARD", restKey(base));
  call("SISMEMBER", pausedLanesKey(base), groups[0]);
  call("HGET", laneLimitsKey(base), groups[0]);
  call("HGET", activeCountsKey(base), groups[0]);
  for (let i = 0; i < stop; i += step) {
    const lane = laneKey(base, groups[i]);
    if (seen[lane] !== true) {
      seen[lane] = true;
      call("ZCARD", lane);
    }
  }
}

/** Whether a lane is strictly ordered by a setting of its own. */
export function hasOwnOrder(s: Server, base: Bytes, group: Bytes): boolean {
  return s.call("SISMEMBER", orderedLanesKey(base), group) === 1;
}

/** Whether a job's lane is strictly ordered, by itself or by default. Call before the first write. */
export function isOrdered(s: Server, base: Bytes, group: Bytes | false): boolean {
  if (group === false) return false;
  if (hasOwnOrder(s, base, group)) return true;
  return s.call("HEXISTS", metaKey(base), "lane_ordered") === 1 && inheritsOrder(s, base, group);
}

/** Whether a lane needs an entry in `gexempt` and there is no room. Also type-checks the keys of lane defaults. */
export function isExemptionFull(s: Server, base: Bytes, group: Bytes, isExempt: boolean): boolean {
  s.call("HLEN", inheritedLimitsKey(base));
  const isFull = s.call("ZCARD", exemptLanesKey(base)) >= LANE_SETTINGS_MAX;
  return isExempt && isFull && s.call("ZSCORE", exemptLanesKey(base), group) === false;
}

/** Counts the lanes with a concurrency limit of their own. */
export function countOwnLimits(s: Server, base: Bytes): number {
  const count = s.call("HLEN", laneLimitsKey(base));
  return count === 0 ? 0 : count - s.call("HLEN", inheritedLimitsKey(base));
}

/** Adds a job to its lane. A claimable lane joins the ring with its first job. */
export function enterLane(s: Server, base: Bytes, group: Bytes, id: Bytes, score: number): void {
  const call = s.call;
  const lane = laneKey(base, group);
  const added = call("ZADD", lane, score, id);
  laneChanged(s, base, group);
  if (added === 1 && call("ZCARD", lane) === 1 && isServable(s, base, group)) joinRing(s, base, group);
}

/** Removes a waiting job from its lane. An emptied lane leaves the ring. */
export function leaveLane(s: Server, base: Bytes, group: Bytes, id: Bytes): number {
  const call = s.call;
  const lane = laneKey(base, group);
  const removed = call("ZREM", lane, id);
  if (removed === 0) return 0;
  if (call("ZCARD", lane) > 0) {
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
  const call = s.call;
  const active = call("HINCRBY", activeCountsKey(base), group, -1);
  if (active <= 0) call("HDEL", activeCountsKey(base), group);
  const limit = call("HGET", laneLimitsKey(base), group);
  if (limit === false) return;
  const ceiling = s.num(limit);
  if (active >= ceiling || active + 1 < ceiling) return;
  dropInheritedLimit(s, base, group);
  if (call("ZCARD", laneKey(base, group)) === 0) return;
  if (call("SISMEMBER", pausedLanesKey(base), group) === 1 || isThrottled(s, base, group)) return;
  joinRing(s, base, group);
}

/** Increments the active count for a lane job claimed from `pending`. A lane that reaches its limit leaves the ring. */
export function occupyLane(s: Server, base: Bytes, group: Bytes): void {
  const call = s.call;
  const active = call("HINCRBY", activeCountsKey(base), group, 1);
  const limit = call("HGET", laneLimitsKey(base), group);
  if (limit === false || active !== s.num(limit)) return;
  if (call("ZCARD", laneKey(base, group)) > 0) leaveRing(s, base, group, 1);
}

/** Sets a lane's limit (0 for none) and updates the ring. All reads precede the first write, which uses no memory. */
export function setLimit(s: Server, base: Bytes, group: Bytes, limit: number): void {
  const call = s.call;
  const before = call("HGET", laneLimitsKey(base), group);
  const active = countOf(s, call("HGET", activeCountsKey(base), group));
  const mayWait = call("SISMEMBER", pausedLanesKey(base), group) === 0 && !isThrottled(s, base, group);
  const waits = mayWait && call("ZCARD", laneKey(base, group)) > 0;
  call("LLEN", ringKey(base));
  const was = waits && (before === false || active < s.num(before));
  const is = waits && (limit === 0 || active < limit);
  call("HDEL", laneLimitsKey(base), group);
  if (limit > 0) call("HSET", laneLimitsKey(base), group, limit);
  if (was && !is) leaveRing(s, base, group, 1);
  if (is && !was) joinRing(s, base, group);
}
