/**
 * Lanes whose next job must stay in place, because it is halted or its name's rate is used up.
 *
 * Such a lane is in a short cooldown (cooldowns.ts), after which a claim looks at it again, since another job may have
 * come first. `gbackoff` records the cause with a score that reads as a back-off which has ended: 0 for a halt, and for
 * a rate the negated time at which it allows the job.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { backoffKey } from "../keys.ts";
import { clearBackoff, isBackingOff, makeCooldownDue, rateLimitedUntil, startCooldown } from "./cooldowns.ts";

/** The score of a lane that a halt has stopped. */
export const BY_HALT = 0;

/** The most lanes that one command lets go on. The others wait for their next check. */
const RELEASES_MAX = 1000;

export function countStoppedLanes(s: Server, base: Bytes): number {
  return s.call("ZCOUNT", backoffKey(base), "-inf", BY_HALT);
}

/**
 * Starts the cooldown. `cause` is its score in `gbackoff`. The caller takes the lane off the ring. Deletes before
 * writing, so that it works at `maxmemory`.
 */
export function stopLane(s: Server, base: Bytes, lane: Bytes, until: number, cause: number): void {
  if (isBackingOff(s, base, lane)) return;
  clearBackoff(s, base, lane);
  startCooldown(s, base, lane, until);
  s.call("ZADD", backoffKey(base), cause, lane);
}

/** Lets the next claim look at the lanes with a cause in this range. Returns whether there is one. @cold */
function releaseLanes(s: Server, base: Bytes, from: Bytes, to: Bytes): boolean {
  const lanes = s.call("ZRANGEBYSCORE", backoffKey(base), from, to, "LIMIT", 0, RELEASES_MAX);
  for (const lane of lanes) if (rateLimitedUntil(s, base, lane) > s.now()) makeCooldownDue(s, base, lane);
  return lanes.length > 0;
}

export function releaseHaltedLanes(s: Server, base: Bytes): void {
  releaseLanes(s, base, "0", "0");
}

export function releaseNameRatedLanes(s: Server, base: Bytes): boolean {
  return releaseLanes(s, base, "-inf", "-1");
}
