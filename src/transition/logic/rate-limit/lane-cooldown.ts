/**
 * Returns lanes to the ring when their rate limit ends.
 *
 * The next claim restores up to 100 due lanes, earliest first, if they have work. Until then they stay off the ring.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { type Claim, effectsOf } from "../claim/claim-state.ts";
import type { Features } from "../claim/features.generated.ts";
import { push } from "../claim/wake.ts";
import { isUnderLimit, laneKey, readLanes } from "../lane/lane.ts";
import { joinRing, joinRingTogether, RING_HEAD } from "../lane/ring.ts";

/** Maximum lanes restored per call, and beside a large ring, where each needs a full search of its head. */
const RETURNS_MAX = 100;
const LARGE_RING_RETURNS_MAX = 50;

/** Maximum ring entries searched for a lane added by a command without a base key. */
const RING_SCANS = "1000";

function isNearHead(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("LPOS", `${base}ring`, lane, "COUNT", 1, "MAXLEN", RING_SCANS).length > 0;
}

/** Adds a servable lane to the ring unless it is already there. */
export function offerLane(s: Server, base: Bytes, lane: Bytes): void {
  if (!isNearHead(s, base, lane)) joinRing(s, base, lane);
}

/**
 * Ends all due cooldowns and returns the count.
 *
 * @cold
 */
export function endCooldowns(s: Server, base: Bytes, features: Features): number {
  const call = s.call;
  const rest = `${base}rest`;
  const most = features.lanes > RING_HEAD ? LARGE_RING_RETURNS_MAX : RETURNS_MAX;
  const due = call("ZRANGEBYSCORE", rest, "-inf", s.now(), "LIMIT", 0, most);
  const stop = due.length;
  if (stop === 0) return 0;
  readLanes(s, base, due, 1);
  call("ZREM", `${base}gbackoff`, ...due);
  call("ZREM", rest, ...due);
  const returning: Bytes[] = [];
  for (const lane of due) {
    const hasWork = lane !== "" && call("ZCARD", laneKey(base, lane)) > 0;
    if (hasWork && isUnderLimit(s, base, lane) && !isNearHead(s, base, lane)) returning[returning.length] = lane;
  }
  features.lanes = returning.length > 0 ? joinRingTogether(s, base, returning) : call("LLEN", `${base}ring`);
  return stop;
}

/**
 * Milliseconds until the first cooldown ends, or -1. Wakes a worker if this call started it.
 *
 * @cold
 */
export function untilCooldownEnds(s: Server, claim: Claim): number {
  const base = claim.base;
  const started = effectsOf(claim).cooldowns;
  const head = s.call("ZRANGE", `${base}rest`, 0, 0, "WITHSCORES");
  if (head.length === 0) return -1;
  for (const subject of started) {
    if (subject === head[0]) push(s, `${base}wake`);
  }
  return Math.max(0, s.num(head[1]) - s.now());
}
