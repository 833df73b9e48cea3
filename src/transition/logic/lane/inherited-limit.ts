/**
 * Stores the default concurrency limit for a lane while the lane is full and a claim has left jobs waiting in it.
 *
 * A full lane is off the ring. Scripts of every release look for such a lane in `glimit`, and put it back when a job
 * ends. The claim that fills a lane therefore copies the default there, and records the copy in `ginherited`.
 *
 * An emptied lane needs no copy. Its next job puts it on the ring, and a claim that finds it still full copies then.
 * The same goes for a lane that moves to the tail of a long ring, because its job usually ends before its next turn.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { activeCountsKey, inheritedLimitsKey, laneLimitsKey } from "../../store/keys.ts";
import { CLAIMED_WIDTH, type Claim } from "../claim/claim-state.ts";

/** Whether the ring has over twice as many lanes as are active or about to be, in a claim for `want` jobs. */
export function keepsFullLanes(s: Server, claim: Claim, want: number): boolean {
  const lanes = claim.features.lanes;
  if (lanes <= 2 * want) return false;
  return lanes > 2 * (s.call("HLEN", activeCountsKey(claim.base)) + want - claim.jobs.length / CLAIMED_WIDTH);
}

/** @cold */
export function inheritLimit(s: Server, base: Bytes, lane: Bytes, limit: number, hasWritten: boolean): void {
  // A full server accepts the copies only after a write that needs no memory.
  if (!hasWritten) s.call("HDEL", inheritedLimitsKey(base), lane);
  s.call("HSET", inheritedLimitsKey(base), lane, limit);
  s.call("HSET", laneLimitsKey(base), lane, limit);
}

/** Deletes a lane's limit if it is a copy. An older client may have replaced the copy with a setting. @cold */
export function dropInheritedLimit(s: Server, base: Bytes, lane: Bytes): void {
  const copy = s.call("HGET", inheritedLimitsKey(base), lane);
  if (copy === false) return;
  const isCurrent = copy === s.call("HGET", laneLimitsKey(base), lane);
  s.call("HDEL", inheritedLimitsKey(base), lane);
  if (isCurrent) s.call("HDEL", laneLimitsKey(base), lane);
}
