/**
 * Tells which dead jobs hold their ordered lane. dead-hold.ts begins and ends such a hold.
 *
 * A dead holder has the field `holds_lane`, and its lane has a negative score in `gheld`. That lets a reader count
 * these lanes with one command, and find first those in which jobs wait.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { readFields } from "../jobs/job.ts";
import { heldLanesKey, jobKey } from "../keys.ts";
import { hasSetting } from "../settings.ts";
import { limitSetAside } from "./exclusive-jobs.ts";
import { followsDefaultOrder, hasInternalName, storedFlags } from "./lane-defaults.ts";
import { laneDepth } from "./lane-jobs.ts";
import { hasOwnOrder } from "./lane-settings.ts";

/** Whether a lane is ordered and waits for its dead jobs. A singleton job at its head does not change that. @cold */
export function waitsForDead(s: Server, base: Bytes, lane: Bytes): boolean {
  if (hasInternalName(s, lane)) return false;
  const isOrdered =
    hasOwnOrder(s, base, lane) ||
    (hasSetting(s, base, "lane_ordered") && followsDefaultOrder(s, base, lane, storedFlags(s, base, lane)));
  return isOrdered && limitSetAside(s, base, lane) === 0 && !hasSetting(s, base, "lane_on_dead");
}

/** Whether a job is dead and still holds its lane under the present settings. @cold */
export function isDeadHolder(s: Server, base: Bytes, id: Bytes): boolean {
  const [state, lane, mark] = readFields(s, jobKey(base, id), ["state", "group", "holds_lane"]);
  return state === "dead" && lane !== false && mark !== false && waitsForDead(s, base, lane);
}

/** Whether `gheld` lists a lane as held by a dead job. */
export function isListedAsDeadHeld(s: Server, base: Bytes, lane: Bytes): boolean {
  const score = s.call("ZSCORE", heldLanesKey(base), lane);
  return score !== false && s.char(score, 0) === "-";
}

/** Lists a lane as held by a dead job: at -1, or at minus the time if jobs wait. Works at `maxmemory`. @cold */
export function listAsDeadHeld(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZREM", heldLanesKey(base), lane);
  s.call("ZADD", heldLanesKey(base), laneDepth(s, base, lane) > 0 ? `-${s.text(s.now())}` : "-1", lane);
}

/** Returns `count` of the lanes that dead jobs hold, from the rank `first`. */
export function listDeadHeld(s: Server, base: Bytes, first: number, count: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", heldLanesKey(base), "-inf", -1, "LIMIT", first, count);
}
