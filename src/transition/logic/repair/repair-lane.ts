/**
 * Repairs a lane's settings, active count and ring membership (see the invariant in step/lane/lane.ts).
 *
 * The count must equal the leased jobs plus scheduled jobs that block the lane. It is left unchanged if there are too
 * many leases to examine in one call.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  activeCountsKey,
  jobKey,
  laneKey,
  laneLimitsKey,
  laneWeightsKey,
  orderedLanesKey,
  pausedLanesKey,
  queueKey,
  restKey,
  ringKey,
} from "../../store/keys.ts";
import { NUMBER_MAX } from "../bound.ts";
import { hasOwnOrder } from "../lane/lane.ts";
import { joinRing } from "../lane/ring.ts";
import { cooldownOf, countLeased, ringPlaces } from "./evidence.ts";
import { REPAIRED, RIGHT } from "./repair-job.ts";

/** The hashes whose fields are lanes. */
const LANE_HASHES = ["gactive", "glimit", "gweight"];

/** Removes an invalid lane name from every lane index. */
function dropName(s: Server, base: Bytes, name: Bytes): number {
  const call = s.call;
  call("LLEN", ringKey(base));
  call("SISMEMBER", orderedLanesKey(base), name);
  if (name !== "") call("ZSCORE", restKey(base), name);
  for (const hash of LANE_HASHES) call("HEXISTS", queueKey(base, hash), name);
  let dropped = call("SREM", pausedLanesKey(base), name) + call("SREM", orderedLanesKey(base), name);
  for (const hash of LANE_HASHES) dropped += call("HDEL", queueKey(base, hash), name);
  if (name !== "") dropped += call("ZREM", restKey(base), name);
  dropped += call("LREM", ringKey(base), 0, name);
  return dropped > 0 ? REPAIRED : RIGHT;
}

/** Positions in the fields that {@link countHolding} reads. */
const STATE = 0;
const GROUP = 1;
const HELD = 2;

/** How many of the given jobs are scheduled and hold the lane. */
function countHolding(s: Server, base: Bytes, lane: Bytes, ids: Bytes[]): number {
  let count = 0;
  for (const id of ids) {
    if (s.branded(id)) {
      const fields = s.call("HMGET", jobKey(base, id), "state", "group", "held");
      if (fields[STATE] === "scheduled" && fields[GROUP] === lane && fields[HELD] !== false) count += 1;
    }
  }
  return count;
}

/** Restores an ordered lane's limit of 1. Returns the number of changes. */
function keepOrder(s: Server, base: Bytes, lane: Bytes, ordered: boolean, limit: Bytes | false): number {
  if (!ordered || limit === "1") return 0;
  // Deletes before writing, so that it works at `maxmemory`.
  s.call("HDEL", laneLimitsKey(base), lane);
  s.call("HSET", laneLimitsKey(base), lane, "1");
  return 1;
}

/** Deletes malformed settings and returns the count. */
function dropSettings(s: Server, base: Bytes, lane: Bytes, limit: Bytes | false, weight: Bytes | false): number {
  let dropped = 0;
  if (limit !== false && !s.int(limit, 1, NUMBER_MAX)) dropped += s.call("HDEL", laneLimitsKey(base), lane);
  if (weight !== false && !s.int(weight, 1, NUMBER_MAX)) dropped += s.call("HDEL", laneWeightsKey(base), lane);
  return dropped;
}

/** Repairs one lane. `holders` are scheduled jobs that may block it. */
export function repairLane(s: Server, base: Bytes, lane: Bytes, holders: Bytes[]): number {
  const call = s.call;
  if (!s.name(lane)) return dropName(s, base, lane);
  const ring = ringKey(base);
  const limit = call("HGET", laneLimitsKey(base), lane);
  const weight = call("HGET", laneWeightsKey(base), lane);
  const stored = call("HGET", activeCountsKey(base), lane);
  const waits = call("ZCARD", laneKey(base, lane)) > 0 && call("SISMEMBER", pausedLanesKey(base), lane) === 0;
  const places = ringPlaces(s, base, lane);
  const leased = countLeased(s, base, lane);
  const recorded = stored !== false && s.int(stored, 1, NUMBER_MAX) ? s.num(stored) : 0;
  const active = leased < 0 ? recorded : leased + countHolding(s, base, lane, holders);
  const ordered = hasOwnOrder(s, base, lane);
  const ceiling: Bytes | false = ordered ? "1" : limit;
  const isFull = ceiling !== false && s.int(ceiling, 1, NUMBER_MAX) && active >= s.num(ceiling);
  const rest = cooldownOf(s, base, lane);
  const wanted = waits && !isFull && rest !== 1 ? 1 : 0;
  let changes = dropSettings(s, base, lane, limit, weight);
  // A lane without a rate limit cannot be in cooldown.
  if (rest === 2) changes += call("ZREM", restKey(base), lane);
  changes += keepOrder(s, base, lane, ordered, limit);
  // Remove first, which works at `maxmemory`. The lane then rejoins at the tail.
  if (places !== wanted) changes += 1 + call("LREM", ring, 0, lane);
  if (stored !== false && active === 0) changes += call("HDEL", activeCountsKey(base), lane);
  if (active > 0 && active !== recorded) {
    call("HSET", activeCountsKey(base), lane, active);
    changes += 1;
  }
  if (places !== wanted && wanted === 1) joinRing(s, base, lane);
  return changes > 0 ? REPAIRED : RIGHT;
}
