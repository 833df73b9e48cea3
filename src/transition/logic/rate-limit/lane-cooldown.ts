/**
 * Returns lanes to the ring when their rate limit ends.
 *
 * The next claim restores up to 100 due lanes, earliest first, if they have work. Until then they stay off the ring.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { backoffKey, laneKey, restKey, ringKey, wakeKey } from "../../store/keys.ts";
import { type Claim, effectsOf } from "../claim/claim-state.ts";
import type { Features } from "../claim/features.generated.ts";
import { push } from "../claim/wake.ts";
import { readLanes } from "../lane/lane.ts";
import { isUnderLimit } from "../lane/lane-limit.ts";
import { isInOverflow } from "../lane/overflow.ts";
import { joinRing, joinRingTogether, RING_MAX, refillRing } from "../lane/ring.ts";

/** Maximum lanes restored per call, and beside a full ring, which each has to search. */
const RETURNS_MAX = 100;
const FULL_RING_RETURNS_MAX = 25;

/** Finds a lane that a command without a base key has added. */
function isNearHead(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("LPOS", ringKey(base), lane, "COUNT", 1, "MAXLEN", RING_MAX).length > 0;
}

/** Adds a servable lane to the ring unless it is already there. */
export function offerLane(s: Server, base: Bytes, lane: Bytes): void {
  if (!isNearHead(s, base, lane)) joinRing(s, base, lane);
}

/** Returns the due cooldowns. First refills a ring that older scripts or outdated entries have left short. @cold */
function findDue(s: Server, base: Bytes, features: Features): Bytes[] {
  const rest = restKey(base);
  if (features.lanes < RING_MAX) {
    const due = s.call("ZRANGEBYSCORE", rest, "-inf", s.now(), "LIMIT", 0, RETURNS_MAX);
    if (due.length === 0 || !isInOverflow(s, base, due[0])) return due;
    features.lanes += refillRing(s, base, Math.min(RETURNS_MAX, RING_MAX - features.lanes));
  }
  return s.call("ZRANGEBYSCORE", rest, "0", s.now(), "LIMIT", 0, FULL_RING_RETURNS_MAX);
}

/**
 * Ends all due cooldowns and returns the count.
 *
 * @cold
 */
export function endCooldowns(s: Server, base: Bytes, features: Features): number {
  const call = s.call;
  const rest = restKey(base);
  const due = findDue(s, base, features);
  const stop = due.length;
  if (stop === 0) return 0;
  readLanes(s, base, due, 1);
  call("ZREM", backoffKey(base), ...due);
  call("ZREM", rest, ...due);
  const returning: Bytes[] = [];
  for (const lane of due) {
    const hasWork = lane !== "" && call("ZCARD", laneKey(base, lane)) > 0;
    if (hasWork && isUnderLimit(s, base, lane) && !isNearHead(s, base, lane)) returning[returning.length] = lane;
  }
  const length = call("LLEN", ringKey(base));
  features.lanes = returning.length > 0 ? joinRingTogether(s, base, returning, length) : length;
  return stop;
}

/**
 * Milliseconds until the first cooldown ends, or -1. Wakes a worker if this call started it. The overflow is due
 * while the ring has room.
 *
 * @cold
 */
export function untilCooldownEnds(s: Server, claim: Claim): number {
  const base = claim.base;
  const started = effectsOf(claim).cooldowns;
  const head =
    claim.features.lanes < RING_MAX
      ? s.call("ZRANGE", restKey(base), 0, 0, "WITHSCORES")
      : s.call("ZRANGE", restKey(base), "0", "+inf", "BYSCORE", "LIMIT", "0", "1", "WITHSCORES");
  if (head.length === 0) return -1;
  for (const subject of started) {
    if (subject === head[0]) push(s, wakeKey(base));
  }
  return Math.max(0, s.num(head[1]) - s.now());
}
