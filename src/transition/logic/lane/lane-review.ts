/**
 * Returns a lane to the ring after a setting that blocked it has changed. The next claim applies the new setting.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { dropInheritedLimit, hasInheritedLimit, mayLackCopy } from "../../store/lanes/inherited-limits.ts";
import { isServable } from "../../store/lanes/lane.ts";
import { isListedAsHeld, reopenLane, verifyHold } from "../../store/lanes/lane-hold.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { isUnderLimit } from "../../store/lanes/lane-settings.ts";
import { isInOverflow } from "../../store/lanes/overflow.ts";
import { joinRing, leaveRing, offerLane } from "../../store/lanes/ring.ts";
import { clearBackoff, clearCooldown } from "../../store/limits/cooldowns.ts";

/** Deletes a lane's inherited limit, if it has one, and reopens the lane. @cold */
export function reviewLimit(s: Server, base: Bytes, lane: Bytes): void {
  if (!hasInheritedLimit(s, base, lane)) {
    if (mayLackCopy(s, base, lane)) reopenLane(s, base, lane);
    return;
  }
  const waits = laneDepth(s, base, lane) > 0;
  // Below its limit, the lane is on the ring unless a suspended job holds it.
  if (waits && isUnderLimit(s, base, lane)) leaveRing(s, base, lane, 0);
  dropInheritedLimit(s, base, lane);
  if (waits && isServable(s, base, lane)) joinRing(s, base, lane);
}

/** Opens a lane whose holders no longer block it. Returns whether it is still held. @cold */
export function reviewHold(s: Server, base: Bytes, lane: Bytes): boolean {
  if (!isListedAsHeld(s, base, lane)) return false;
  if (verifyHold(s, base, lane)) return true;
  reopenLane(s, base, lane);
  return false;
}

/** Ends a lane's cooldown or back-off. @cold */
export function endLaneCooldown(s: Server, base: Bytes, lane: Bytes): void {
  if (isInOverflow(s, base, lane) || clearCooldown(s, base, lane) === 0) return;
  clearBackoff(s, base, lane);
  if (laneDepth(s, base, lane) > 0 && isServable(s, base, lane)) offerLane(s, base, lane);
}
