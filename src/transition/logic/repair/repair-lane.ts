/**
 * Repairs a lane's settings, active count and ring membership (see the invariant in step/lane/lane.ts).
 *
 * The count must equal the leased jobs plus scheduled jobs that block the lane. It is left unchanged if there are too
 * many leases to examine in one call.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { hasOwnOrder, laneKey } from "../lane/lane.ts";
import { joinRing } from "../lane/ring.ts";
import { cooldownOf, countLeased, ringPlaces } from "./evidence.ts";
import { REPAIRED, RIGHT } from "./repair-job.ts";

/** The hashes whose fields are lanes. */
const LANE_HASHES = ["gactive", "glimit", "gweight"];

/** Removes an invalid lane name from every lane index. */
function dropName(s: Server, base: Bytes, name: Bytes): number {
  const call = s.call;
  call("LLEN", `${base}ring`);
  call("SISMEMBER", `${base}gordered`, name);
  if (name !== "") call("ZSCORE", `${base}rest`, name);
  for (const hash of LANE_HASHES) call("HEXISTS", `${base}${hash}`, name);
  let dropped = call("SREM", `${base}paused`, name) + call("SREM", `${base}gordered`, name);
  for (const hash of LANE_HASHES) dropped += call("HDEL", `${base}${hash}`, name);
  if (name !== "") dropped += call("ZREM", `${base}rest`, name);
  dropped += call("LREM", `${base}ring`, 0, name);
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
      const fields = s.call("HMGET", `${base}job:${id}`, "state", "group", "held");
      if (fields[STATE] === "scheduled" && fields[GROUP] === lane && fields[HELD] !== false) count += 1;
    }
  }
  return count;
}

/** Restores an ordered lane's limit of 1. Returns the number of changes. */
function keepOrder(s: Server, base: Bytes, lane: Bytes, ordered: boolean, limit: Bytes | false): number {
  if (!ordered || limit === "1") return 0;
  // Deletes before writing, so that it works at `maxmemory`.
  s.call("HDEL", `${base}glimit`, lane);
  s.call("HSET", `${base}glimit`, lane, "1");
  return 1;
}

/** Deletes malformed settings and returns the count. */
function dropSettings(s: Server, base: Bytes, lane: Bytes, limit: Bytes | false, weight: Bytes | false): number {
  let dropped = 0;
  if (limit !== false && !s.int(limit, 1, NUMBER_MAX)) dropped += s.call("HDEL", `${base}glimit`, lane);
  if (weight !== false && !s.int(weight, 1, NUMBER_MAX)) dropped += s.call("HDEL", `${base}gweight`, lane);
  return dropped;
}

/** Repairs one lane. `holders` are scheduled jobs that may block it. */
export function repairLane(s: Server, base: Bytes, lane: Bytes, holders: Bytes[]): number {
  const call = s.call;
  if (!s.name(lane)) return dropName(s, base, lane);
  const ring = `${base}ring`;
  const limit = call("HGET", `${base}glimit`, lane);
  const weight = call("HGET", `${base}gweight`, lane);
  const stored = call("HGET", `${base}gactive`, lane);
  const waits = call("ZCARD", laneKey(base, lane)) > 0 && call("SISMEMBER", `${base}paused`, lane) === 0;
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
  if (rest === 2) changes += call("ZREM", `${base}rest`, lane);
  changes += keepOrder(s, base, lane, ordered, limit);
  // Remove first, which works at `maxmemory`. The lane then rejoins at the tail.
  if (places !== wanted) changes += 1 + call("LREM", ring, 0, lane);
  if (stored !== false && active === 0) changes += call("HDEL", `${base}gactive`, lane);
  if (active > 0 && active !== recorded) {
    call("HSET", `${base}gactive`, lane, active);
    changes += 1;
  }
  if (places !== wanted && wanted === 1) joinRing(s, base, lane);
  return changes > 0 ? REPAIRED : RIGHT;
}
