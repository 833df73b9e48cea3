/**
 * Returns a lane to the ring after a setting that held it back has changed. The next claim applies the new setting.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { backoffKey, inheritedLimitsKey, laneKey, restKey } from "../../store/keys.ts";
import { offerLane } from "../rate-limit/lane-cooldown.ts";
import { dropInheritedLimit } from "./inherited-limit.ts";
import { isServable } from "./lane.ts";
import { isUnderLimit } from "./lane-limit.ts";
import { isInOverflow } from "./overflow.ts";
import { joinRing, leaveRing } from "./ring.ts";

/** Deletes a lane's inherited limit, if it has one. @cold */
export function reviewLimit(s: Server, base: Bytes, lane: Bytes): void {
  if (s.call("HEXISTS", inheritedLimitsKey(base), lane) === 0) return;
  const waits = s.call("ZCARD", laneKey(base, lane)) > 0;
  // Below its limit, the lane is on the ring unless a suspended job holds it.
  if (waits && isUnderLimit(s, base, lane)) leaveRing(s, base, lane, 0);
  dropInheritedLimit(s, base, lane);
  if (waits && isServable(s, base, lane)) joinRing(s, base, lane);
}

/** Ends a lane's cooldown or back-off. @cold */
export function endLaneCooldown(s: Server, base: Bytes, lane: Bytes): void {
  if (isInOverflow(s, base, lane) || s.call("ZREM", restKey(base), lane) === 0) return;
  s.call("ZREM", backoffKey(base), lane);
  if (s.call("ZCARD", laneKey(base, lane)) > 0 && isServable(s, base, lane)) offerLane(s, base, lane);
}
