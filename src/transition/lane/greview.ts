/**
 * `GREVIEW`: returns one page of the lanes that an earlier default holds back to the ring.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGreview } from "../check/lane/greview.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { readLanes } from "../logic/lane/lane.ts";
import { verifyHold } from "../logic/lane/lane-hold.ts";
import { isBackingOff } from "../logic/lane/lane-rate.ts";
import { endLaneCooldown, reviewLimit } from "../logic/lane/lane-review.ts";
import { scanLanes } from "../logic/lane/lane-scan.ts";
import { overflowSize } from "../logic/lane/overflow.ts";
import type { Server, TransitionReply } from "../server.ts";
import { heldLanesKey, ratesKey, restKey } from "../store/keys.ts";

/** Cooldowns examined per call. */
const PAGE = 100;

/** Deletes a page of inherited limits. Returns the next cursor, or -1 after the last page. */
function reviewLimits(s: Server, base: Bytes, cursor: Bytes): number {
  const page = scanLanes(s, base, "ginherited", cursor);
  readLanes(s, base, page.lanes, 1);
  s.call("ZCARD", heldLanesKey(base));
  for (const lane of page.lanes) {
    reviewLimit(s, base, lane);
    // A hold ends with the ordering.
    if (s.call("ZSCORE", heldLanesKey(base), lane) !== false) verifyHold(s, base, lane);
  }
  return page.cursor === "0" ? -1 : s.num(page.cursor);
}

/** Ends a page of the cooldowns that the default rate caused. The cursor counts those that stay. */
function reviewRates(s: Server, base: Bytes, cursor: number): number {
  const from = overflowSize(s, base) + cursor;
  const lanes = s.call("ZRANGE", restKey(base), from, from + PAGE - 1);
  readLanes(s, base, lanes, 1);
  let kept = cursor;
  for (const lane of lanes) {
    if (lane === "" || s.call("HEXISTS", ratesKey(base), `d${lane}`) === 1 || isBackingOff(s, base, lane)) kept += 1;
    else endLaneCooldown(s, base, lane);
  }
  return lanes.length < PAGE ? -1 : kept;
}

/** Keys: ring, base. Arguments: part, cursor. Returns the next cursor, or -1 after the last page. */
export function greview(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGreview(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[1];
  const open = isOpen(s, base);
  const next = args[0] === "limits" ? reviewLimits(s, base, args[1]) : reviewRates(s, base, s.num(args[1]));
  pushIfClaimable(s, base, open);
  return next;
}
