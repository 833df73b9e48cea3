/**
 * Returns lanes to the ring when their rate limit ends.
 *
 * The next claim restores up to 100 due lanes, earliest first, if they have work. Until then they stay off the ring.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import type { Features } from "../claim/features.ts";
import { push } from "../claim/wake.ts";
import { isServable, laneKey, readLanes } from "../lane/lane.ts";
import { joinRing } from "../lane/ring.ts";

/** Maximum lanes restored per call. */
const RETURNS_MAX = 100;

/** Maximum ring entries searched for a lane added by a command without a base key. */
const RING_SCANS = "1000";

/** Adds a servable lane to the ring unless it is already there. */
export function offerLane(s: Server, base: Bytes, lane: Bytes): void {
  const places = s.call("LPOS", `${base}ring`, lane, "COUNT", 1, "MAXLEN", RING_SCANS);
  if (places.length === 0) joinRing(s, base, lane);
}

/**
 * Ends all due cooldowns and returns the count.
 *
 * @cold
 */
export function endCooldowns(s: Server, base: Bytes, features: Features): number {
  const call = s.call;
  const rest = `${base}rest`;
  const due = call("ZRANGEBYSCORE", rest, "-inf", s.now(), "LIMIT", 0, RETURNS_MAX);
  const stop = due.length;
  if (stop === 0) return 0;
  readLanes(s, base, due, 1);
  call("ZREM", `${base}gbackoff`, ...due);
  call("ZREM", rest, ...due);
  for (const lane of due) {
    if (lane !== "" && call("ZCARD", laneKey(base, lane)) > 0 && isServable(s, base, lane)) offerLane(s, base, lane);
  }
  features.lanes = call("LLEN", `${base}ring`);
  return stop;
}

/**
 * Milliseconds until the first cooldown ends, or -1. Wakes a worker if this call started it.
 *
 * @cold
 */
export function untilCooldownEnds(s: Server, base: Bytes, started: Bytes[]): number {
  const head = s.call("ZRANGE", `${base}rest`, 0, 0, "WITHSCORES");
  if (head.length === 0) return -1;
  for (const subject of started) {
    if (subject === head[0]) push(s, `${base}wake`);
  }
  return Math.max(0, s.num(head[1]) - s.now());
}
