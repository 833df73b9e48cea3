/**
 * `GREVIEW`: after a default has changed, puts one page of the lanes that it blocked back on the ring. It also
 * ends a back-off at an operator's request.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGreview } from "../check/lane/greview.generated.ts";
import { endLaneCooldown, reviewHold, reviewLimit } from "../logic/lane/lane-review.ts";
import { GREVIEW_ARG, GREVIEW_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isListedAsDeadHeld, listDeadHeld } from "../store/lanes/dead-holders.ts";
import { omitsCopies } from "../store/lanes/inherited-limits.ts";
import { readLanes } from "../store/lanes/lane.ts";
import { isListedAsHeld, typeCheckHeldLanes, verifyHold } from "../store/lanes/lane-hold.ts";
import { scanLanes } from "../store/lanes/lane-scan.ts";
import { overflowSize } from "../store/lanes/overflow.ts";
import {
  clearBackoff,
  clearCooldown,
  isBackingOff,
  throttledLanes,
  typeCheckBackoffs,
} from "../store/limits/cooldowns.ts";
import { hasOwnRate } from "../store/limits/rates.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/** Cooldowns or holds examined per call. */
const PAGE = 100;

/** Added to the cursor of `gactive`, which is scanned second if full lanes may have no copy of their limit. */
const BUSY_CURSOR = 1000000000000;

/** Deletes a page of inherited limits. Returns the next cursor, or -1 after the last page. */
function reviewLimits(s: Server, base: Bytes, cursor: number): number {
  const start = cursor < BUSY_CURSOR ? 0 : BUSY_CURSOR;
  const page = scanLanes(s, base, start === 0 ? "ginherited" : "gactive", s.text(cursor - start));
  readLanes(s, base, page.lanes, 1);
  typeCheckHeldLanes(s, base);
  for (const lane of page.lanes) {
    reviewLimit(s, base, lane);
    // A hold ends with the ordering.
    if (isListedAsHeld(s, base, lane)) verifyHold(s, base, lane);
  }
  if (page.cursor !== "0") return start + s.num(page.cursor);
  return start === 0 && omitsCopies(s, base) ? BUSY_CURSOR : -1;
}

/** Ends a page of the cooldowns that the default rate caused. The cursor counts those that stay. */
function reviewRates(s: Server, base: Bytes, cursor: number): number {
  const from = overflowSize(s, base) + cursor;
  const lanes = throttledLanes(s, base, from, from + PAGE - 1);
  readLanes(s, base, lanes, 1);
  let kept = cursor;
  for (const lane of lanes) {
    if (lane === "" || hasOwnRate(s, base, lane) || isBackingOff(s, base, lane)) kept += 1;
    else endLaneCooldown(s, base, lane);
  }
  return lanes.length < PAGE ? -1 : kept;
}

/** Opens a page of the lanes that no longer wait for their dead jobs. The cursor counts those that stay. */
function reviewHolds(s: Server, base: Bytes, cursor: number): number {
  const lanes = listDeadHeld(s, base, cursor, PAGE);
  readLanes(s, base, lanes, 1);
  let kept = cursor;
  for (const lane of lanes) if (reviewHold(s, base, lane) && isListedAsDeadHeld(s, base, lane)) kept += 1;
  return lanes.length < PAGE ? -1 : kept;
}

/** Ends the back-off of a lane, or of the queue for an empty name. The next claim applies its rate again. */
function endBackoff(s: Server, base: Bytes, lane: Bytes): void {
  typeCheckBackoffs(s, base);
  if (lane === "") {
    clearCooldown(s, base, "");
    clearBackoff(s, base, "");
  } else {
    readLanes(s, base, [lane], 1);
    endLaneCooldown(s, base, lane);
  }
}

/** Keys: ring, base. Arguments: part, cursor, optionally group. Returns the next cursor, or -1 after the last page. */
export function greview(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGreview(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GREVIEW_KEY.base];
  const change = beginChange(s, base);
  const part = args[GREVIEW_ARG.part];
  let next = -1;
  if (part === "limits") next = reviewLimits(s, base, s.num(args[GREVIEW_ARG.cursor]));
  else if (part === "rates") next = reviewRates(s, base, s.num(args[GREVIEW_ARG.cursor]));
  else if (part === "holds") next = reviewHolds(s, base, s.num(args[GREVIEW_ARG.cursor]));
  else endBackoff(s, base, args.length > GREVIEW_ARG.group ? args[GREVIEW_ARG.group] : "");
  noteClaimable(change);
  endChange(s, change);
  return next;
}
