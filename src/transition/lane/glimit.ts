/**
 * `GLIMIT`: sets a lane's concurrency limit.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { DEDUPLICATION_LANE, EXEMPT_CONCURRENCY } from "../../protocol/shared-values.ts";
import { checkGlimit } from "../check/lane/glimit.generated.ts";
import { setOwnLimit } from "../logic/deduplication/exclusive-lane.ts";
import { reviewHold, reviewLimit } from "../logic/lane/lane-review.ts";
import { GLIMIT_ARG, GLIMIT_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isLimitImplicit, keepLimit, readExclusive } from "../store/lanes/implicit-lanes.ts";
import { hasRoomForLimit } from "../store/lanes/inherited-limits.ts";
import { readLanes } from "../store/lanes/lane.ts";
import { isExemptionFull, setFlag } from "../store/lanes/lane-defaults.ts";
import { typeCheckHeldLanes } from "../store/lanes/lane-hold.ts";
import { hasOwnOrder, SETTINGS_FULL } from "../store/lanes/lane-settings.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/** Keys: glimit, gactive, ring, paused, wake, base. Arguments: group, limit or 0, optionally `exempt`. Returns 1. */
export function glimit(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGlimit(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GLIMIT_KEY.base];
  const lane = args[GLIMIT_ARG.group];
  if (hasOwnOrder(s, base, lane) && args[GLIMIT_ARG.limit] !== "1") return s.error("EMQSTATE lane is ordered");
  if (args[GLIMIT_ARG.limit] !== "0" && !hasRoomForLimit(s, base, lane)) return s.error(SETTINGS_FULL);
  const isExempt = args.length > GLIMIT_ARG.exempt && args[GLIMIT_ARG.limit] === "0";
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  const change = beginChange(s, base);
  const isImplicit = isLimitImplicit(s, base, lane);
  readLanes(s, base, [lane], 1);
  typeCheckHeldLanes(s, base);
  readExclusive(s, base, lane);
  reviewLimit(s, base, lane);
  const isApplied = setOwnLimit(s, base, lane, s.num(args[GLIMIT_ARG.limit]));
  setFlag(s, base, lane, EXEMPT_CONCURRENCY, isExempt);
  if (isApplied && args[GLIMIT_ARG.limit] === "0") setFlag(s, base, lane, DEDUPLICATION_LANE, false);
  if (isApplied && isImplicit) keepLimit(s, base, lane);
  reviewHold(s, base, lane);
  noteClaimable(change);
  endChange(s, change);
  return 1;
}
