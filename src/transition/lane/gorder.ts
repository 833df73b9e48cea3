/**
 * `GORDER`: turns strict ordering on or off for a lane.
 *
 * Ordering sets the lane's limit to 1, so clients that only support limits never run two of its jobs concurrently.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGorder } from "../check/lane/gorder.generated.ts";
import { reviewLimit } from "../logic/lane/lane-review.ts";
import type { Server, TransitionReply } from "../server.ts";
import { metaKey } from "../store/keys.ts";
import { hasRoomForLimit } from "../store/lanes/inherited-limits.ts";
import { readLanes, setLimit } from "../store/lanes/lane.ts";
import { EXEMPT_ORDER, hasFlag, isExemptionFull, setFlag, storedFlags } from "../store/lanes/lane-defaults.ts";
import { isListedAsHeld, reopenLane, typeCheckHeldLanes, verifyHold } from "../store/lanes/lane-hold.ts";
import {
  countOrderedLanes,
  hasOwnOrder,
  LANE_SETTINGS_MAX,
  markLaneOrdered,
  SETTINGS_FULL,
  unmarkLaneOrdered,
} from "../store/lanes/lane-settings.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/**
 * Keys: gordered, glimit, gactive, ring, paused, wake, base. Arguments: group, on or off, optionally `inherit`. Returns
 * 1.
 */
export function gorder(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGorder(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[6];
  const group = args[0];
  const wanted = args[1] === "on";
  const changes = hasOwnOrder(s, base, group) !== wanted;
  // Programs also turn ordering off to free the setting, so an exemption is stored only where it has an effect.
  const isExempt = !wanted && args.length === 2 && call("HEXISTS", metaKey(base), "lane_ordered") === 1;
  if (isExemptionFull(s, base, group, isExempt)) return s.error(SETTINGS_FULL);
  if (!changes && hasFlag(storedFlags(s, base, group), EXEMPT_ORDER) === isExempt) return 1;
  if (wanted && changes) {
    if (countOrderedLanes(s, base) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
    if (!hasRoomForLimit(s, base, group)) return s.error(SETTINGS_FULL);
  }
  const open = isOpen(s, base);
  readLanes(s, base, [group], 1);
  typeCheckHeldLanes(s, base);
  reviewLimit(s, base, group);
  if (changes) setLimit(s, base, group, wanted ? 1 : 0);
  setFlag(s, base, group, EXEMPT_ORDER, isExempt);
  if (wanted) markLaneOrdered(s, base, group);
  else unmarkLaneOrdered(s, base, group);
  if (isListedAsHeld(s, base, group) && !verifyHold(s, base, group)) reopenLane(s, base, group);
  wakeIfClaimable(s, base, open);
  return 1;
}
