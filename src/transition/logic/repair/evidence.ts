/**
 * Reads atomic snapshots of a job or lane for consistency checks.
 *
 * Each invariant concerns one job or lane, so a job moving through a live queue is never mistaken for a lost one.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server, TransitionReply } from "../../server.ts";
import { countChildren, countOpen, readOpenCount } from "../../store/flows/children.ts";
import { SIDE_TYPES } from "../../store/job.ts";
import {
  activeKey,
  awaitingKey,
  completedKey,
  deadKey,
  expiryKey,
  jobKey,
  jobPartKey,
  metaKey,
  pendingKey,
  resultKey,
  scheduleKey,
  ttlKey,
} from "../../store/keys.ts";
import { storedActiveCount } from "../../store/lanes/active-counts.ts";
import { laneDepth, scoreInLane } from "../../store/lanes/lane-jobs.ts";
import { hasOwnOrder, isLanePaused, storedLaneLimit, storedLaneWeight } from "../../store/lanes/lane-settings.ts";
import { isInOverflow } from "../../store/lanes/overflow.ts";
import { ringPlaces } from "../../store/lanes/ring.ts";
import { isThrottled, storedBackoff } from "../../store/limits/cooldowns.ts";
import { hasRateOrRoute } from "../../store/limits/rates.ts";
import { nameOwner, nameTtl } from "../../store/names.ts";

/** Maximum leases examined to count a lane's active jobs. Equals one operation's budget. */
const LEASED_MAX = 1000;

/** Returns a job's existing related keys. An expiring result is excluded, because it may outlive the hash. */
export function sideKeysOf(s: Server, row: Bytes): Bytes[] {
  const call = s.call;
  const present: Bytes[] = [];
  for (const type of SIDE_TYPES) {
    if (call("EXISTS", jobPartKey(row, type)) === 1) present[present.length] = type;
  }
  if (call("PTTL", resultKey(row)) === -1) present[present.length] = "result";
  return present;
}

/** Returns the state and next-job link of a job's predecessor, or an empty list. */
function leaderOf(s: Server, base: Bytes, row: Bytes): (Bytes | false)[] {
  const leader = s.call("HGET", row, "follows");
  if (leader === false) return [];
  return s.branded(leader) ? s.call("HMGET", jobKey(base, leader), "state", "next") : [false, false];
}

/** The remaining budget for examining children. */
export interface ChildBudget {
  left: number;
}

/**
 * A parent's stored count, actual unfinished children (-1 if over budget) and registered children. Empty for other
 * jobs.
 */
function familyOf(s: Server, row: Bytes, budget: ChildBudget): (Bytes | number)[] {
  const count = readOpenCount(s, row);
  if (count === false) return [];
  const children = countChildren(s, row);
  if (children > budget.left) return [count, -1, children];
  budget.left -= children;
  return [count, countOpen(s, row), children];
}

/** Positions in an examined job's fields. */
const GROUP = 2;

/** Positions in an examined job's scores. */
const OWN_LANE_SCORE = 5;
const GIVEN_LANE_SCORE = 6;

/** Returns a job's field values, field names, set scores, orphaned keys, predecessor and child counts. */
export function examineJob(s: Server, base: Bytes, id: Bytes, lane: Bytes, budget: ChildBudget): TransitionReply[] {
  const call = s.call;
  const row = jobKey(base, id);
  let fields: (Bytes | false)[] = [];
  let names: Bytes[] = [];
  let side: Bytes[] = [];
  let leader: (Bytes | false)[] = [];
  let family: (Bytes | number)[] = [];
  let group: Bytes | false = false;
  if (s.branded(id)) {
    names = call("HKEYS", row);
    if (names.length > 0) {
      fields = call(
        "HMGET",
        row,
        "state",
        "attempts",
        "group",
        "priority",
        "owner",
        "stalled",
        "deferred",
        "finished_at",
        "wait",
        "held",
        "due",
        "expires",
        "cost",
      );
      group = fields[GROUP];
      leader = leaderOf(s, base, row);
      family = familyOf(s, row, budget);
    } else {
      side = sideKeysOf(s, row);
    }
  }
  const scores: (Bytes | false)[] = [
    call("ZSCORE", pendingKey(base), id),
    call("ZSCORE", activeKey(base), id),
    call("ZSCORE", scheduleKey(base), id),
    call("ZSCORE", deadKey(base), id),
    call("ZSCORE", completedKey(base), id),
    false,
    false,
    call("ZSCORE", expiryKey(base), id),
    call("ZSCORE", awaitingKey(base), id),
    call("ZSCORE", ttlKey(base), id),
  ];
  if (group !== false && s.name(group)) scores[OWN_LANE_SCORE] = scoreInLane(s, base, group, id);
  if (lane !== "" && lane !== group) scores[GIVEN_LANE_SCORE] = scoreInLane(s, base, lane, id);
  return [fields, names, scores, side, leader, family];
}

/** Positions in the fields that {@link countLeased} reads. */
const LEASED_GROUP = 0;
const LEASED_STATE = 1;

/** Counts a lane's leased jobs. Returns -1 if there are too many leases to examine. */
export function countLeased(s: Server, base: Bytes, lane: Bytes): number {
  const call = s.call;
  const active = activeKey(base);
  if (call("ZCARD", active) > LEASED_MAX) return -1;
  let count = 0;
  for (const id of call("ZRANGE", active, 0, -1)) {
    if (s.branded(id)) {
      const fields = call("HMGET", jobKey(base, id), "group", "state");
      if (fields[LEASED_GROUP] === lane && fields[LEASED_STATE] === "active") count += 1;
    }
  }
  return count;
}

/**
 * Returns 1 for a lane in the overflow or in cooldown, 2 for one in cooldown without a rate limit or back-off,
 * otherwise 0.
 */
export function cooldownOf(s: Server, base: Bytes, lane: Bytes): number {
  if (!isThrottled(s, base, lane)) return 0;
  if (isInOverflow(s, base, lane) || hasRateOrRoute(s, base, lane)) return 1;
  const hasDefault = s.call("HEXISTS", metaKey(base), "lane_max") === 1;
  return hasDefault || storedBackoff(s, base, lane) !== false ? 1 : 2;
}

/** Returns a lane's depth, pause, limit, counter, weight, ordering, ring entries, leased jobs and cooldown. */
export function examineLane(s: Server, base: Bytes, lane: Bytes, count: Bytes): TransitionReply[] {
  let leased = -1;
  if (count === "1") leased = countLeased(s, base, lane);
  return [
    laneDepth(s, base, lane),
    isLanePaused(s, base, lane) ? 1 : 0,
    storedLaneLimit(s, base, lane),
    storedActiveCount(s, base, lane),
    storedLaneWeight(s, base, lane),
    hasOwnOrder(s, base, lane) ? 1 : 0,
    ringPlaces(s, base, lane),
    leased,
    cooldownOf(s, base, lane),
  ];
}

/** Returns a deduplication key's holder, whether that job exists, and whether the key expires. */
export function examineDedup(s: Server, base: Bytes, dedup: Bytes): TransitionReply[] {
  const call = s.call;
  const holder = nameOwner(s, base, dedup);
  if (holder === false) return [];
  const isAlive = s.branded(holder) ? call("EXISTS", jobKey(base, holder)) : 0;
  // The exact expiry is omitted because it differs between engines.
  const ends = nameTtl(s, base, dedup) >= 0 ? 1 : 0;
  return [holder, isAlive, ends];
}
