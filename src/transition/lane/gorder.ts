/**
 * `GORDER`: turns strict ordering on or off for a lane.
 *
 * Ordering sets the lane's limit to 1, so clients that only support limits never run two of its jobs concurrently.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EXEMPT_ORDER } from "../../protocol/shared-values.ts";
import { checkGorder } from "../check/lane/gorder.generated.ts";
import { setOwnLimit } from "../logic/deduplication/exclusive-lane.ts";
import { reviewHold, reviewLimit } from "../logic/lane/lane-review.ts";
import { GORDER_ARG, GORDER_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { readExclusive } from "../store/lanes/implicit-lanes.ts";
import { hasRoomForLimit } from "../store/lanes/inherited-limits.ts";
import { readLanes } from "../store/lanes/lane.ts";
import { hasFlag, isExemptionFull, setFlag, storedFlags } from "../store/lanes/lane-defaults.ts";
import { typeCheckHeldLanes } from "../store/lanes/lane-hold.ts";
import {
  countOrderedLanes,
  hasOwnOrder,
  LANE_SETTINGS_MAX,
  markLaneOrdered,
  SETTINGS_FULL,
  unmarkLaneOrdered,
} from "../store/lanes/lane-settings.ts";
import { hasSetting } from "../store/settings.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/**
 * Keys: gordered, glimit, gactive, ring, paused, wake, base. Arguments: group, on or off, optionally `inherit`. Returns
 * 1.
 */
export function gorder(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGorder(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GORDER_KEY.base];
  const lane = args[GORDER_ARG.group];
  const wanted = args[GORDER_ARG.mode] === "on";
  const changes = hasOwnOrder(s, base, lane) !== wanted;
  // Programs also turn ordering off to free the setting, so an exemption is stored only where it has an effect.
  const isExempt = !wanted && args.length === GORDER_ARG.inherit && hasSetting(s, base, "lane_ordered");
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  if (!changes && hasFlag(storedFlags(s, base, lane), EXEMPT_ORDER) === isExempt) return 1;
  if (wanted && changes) {
    if (countOrderedLanes(s, base) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
    if (!hasRoomForLimit(s, base, lane)) return s.error(SETTINGS_FULL);
  }
  const change = beginChange(s, base);
  readLanes(s, base, [lane], 1);
  typeCheckHeldLanes(s, base);
  readExclusive(s, base, lane);
  reviewLimit(s, base, lane);
  if (changes) setOwnLimit(s, base, lane, wanted ? 1 : 0);
  setFlag(s, base, lane, EXEMPT_ORDER, isExempt);
  if (wanted) markLaneOrdered(s, base, lane);
  else unmarkLaneOrdered(s, base, lane);
  reviewHold(s, base, lane);
  noteClaimable(change);
  endChange(s, change);
  return 1;
}
