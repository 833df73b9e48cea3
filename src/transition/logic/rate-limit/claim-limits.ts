/**
 * Applies the concurrency limit, rate limits (limit.ts) and cooldowns to a claim.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { type Claim, effectsOf, JOB_BLOCKED } from "../claim/claim-state.ts";
import { META_CONCURRENCY, META_RATE_BURST, META_RATE_DURATION, META_RATE_MAX } from "../claim/features.ts";
import { untilCooldownEnds } from "./lane-cooldown.ts";
import { coolDown, numberIn, priceOf, type Rate, rateLimitedUntil, readQueueRate, saveUsage } from "./limit.ts";

/** Returns how many of `want` jobs the queue's limits allow, and sets the claim's `queueRate`. @cold */
export function roomUnderLimits(s: Server, claim: Claim, want: number): number {
  const features = claim.features;
  if (features.hasCooldowns && rateLimitedUntil(s, claim.base, "") > s.now()) return 0;
  const meta = features.settings;
  if (meta === false) return want;
  const ceiling = meta[META_CONCURRENCY] === false ? 0 : numberIn(s, meta[META_CONCURRENCY], NUMBER_MAX, 0);
  const room = ceiling > 0 ? Math.min(want, Math.max(0, ceiling - s.call("ZCARD", claim.active))) : want;
  const usage = features.rates;
  // A call that finds no job need not compute the rate.
  const isIdle = claim.head !== false && claim.head.length === 0 && features.lanes === 0;
  if (usage === false || room === 0 || isIdle) return room;
  const rate = readQueueRate(
    s,
    claim.base,
    meta[META_RATE_MAX],
    meta[META_RATE_DURATION],
    meta[META_RATE_BURST],
    usage,
  );
  claim.queueRate = rate;
  return rate === false ? room : Math.min(room, rate.left);
}

/**
 * Charges a job's `cost` to the rate limits, or returns false and blocks the claim. The lane is checked first, so that
 * only it is blocked.
 *
 * @cold
 */
export function chargeJob(s: Server, claim: Claim, cost: Bytes | false): boolean {
  const ofLane = claim.laneRate;
  const ofQueue = claim.queueRate;
  const lanePrice = ofLane === false || cost === false ? 1 : priceOf(s, ofLane, cost);
  const queuePrice = ofQueue === false || cost === false ? 1 : priceOf(s, ofQueue, cost);
  if (ofLane !== false && lanePrice > ofLane.left) ofLane.lacks = lanePrice;
  else if (ofQueue !== false && queuePrice > ofQueue.left) ofQueue.lacks = queuePrice;
  else {
    if (ofLane !== false) {
      ofLane.left -= lanePrice;
      ofLane.spent += lanePrice;
    }
    if (ofQueue !== false) {
      ofQueue.left -= queuePrice;
      ofQueue.spent += queuePrice;
    }
    return true;
  }
  claim.stop = JOB_BLOCKED;
  return false;
}

/** Saves a rate limit's usage, and starts a cooldown if too little remains. Returns whether it did. @cold */
export function spend(s: Server, claim: Claim, rate: Rate): boolean {
  if (rate.spent > 0) saveUsage(s, claim.base, rate);
  if (rate.lacks === 0 && rate.left > 0) return false;
  coolDown(s, claim.base, rate);
  const cooldowns = effectsOf(claim).cooldowns;
  cooldowns[cooldowns.length] = rate.subject;
  claim.features.hasCooldowns = true;
  return true;
}

/** Saves the queue's usage. Returns the ms until the first cooldown ends, or -1. @cold */
export function endRateLimits(s: Server, claim: Claim): number {
  if (claim.queueRate !== false) spend(s, claim, claim.queueRate);
  if (!claim.features.hasCooldowns) return -1;
  return untilCooldownEnds(s, claim.base, effectsOf(claim).cooldowns);
}
