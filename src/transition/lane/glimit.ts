/**
 * `GLIMIT`: sets a lane's concurrency limit.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGlimit } from "../check/lane/glimit.generated.ts";
import { reviewLimit } from "../logic/lane/lane-review.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isLimitImplicit, keepLimit } from "../store/lanes/implicit-lanes.ts";
import { hasRoomForLimit } from "../store/lanes/inherited-limits.ts";
import { readLanes, setLimit } from "../store/lanes/lane.ts";
import { DEDUPLICATION_LANE, EXEMPT_CONCURRENCY, isExemptionFull, setFlag } from "../store/lanes/lane-defaults.ts";
import { hasOwnOrder, SETTINGS_FULL } from "../store/lanes/lane-settings.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Keys: glimit, gactive, ring, paused, wake, base. Arguments: group, limit or 0, optionally `exempt`. Returns 1. */
export function glimit(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGlimit(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[5];
  const group = args[0];
  if (hasOwnOrder(s, base, group) && args[1] !== "1") return s.error("EMQSTATE lane is ordered");
  if (args[1] !== "0" && !hasRoomForLimit(s, base, group)) return s.error(SETTINGS_FULL);
  const isExempt = args.length > 2 && args[1] === "0";
  if (isExemptionFull(s, base, group, isExempt)) return s.error(SETTINGS_FULL);
  const open = isOpen(s, base);
  const isImplicit = isLimitImplicit(s, base, group);
  readLanes(s, base, [group], 1);
  reviewLimit(s, base, group);
  setLimit(s, base, group, s.num(args[1]));
  setFlag(s, base, group, EXEMPT_CONCURRENCY, isExempt);
  if (args[1] === "0") setFlag(s, base, group, DEDUPLICATION_LANE, false);
  if (isImplicit) keepLimit(s, base, group);
  wakeIfClaimable(s, base, open);
  return 1;
}
