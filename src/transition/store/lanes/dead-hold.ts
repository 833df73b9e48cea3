/**
 * Keeps an ordered lane closed behind a job that has run out of attempts or reached the crash limit.
 *
 * Such a job is a holder with a barrier (lane-hold.ts), so no job that has yet to start can pass it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { clearField, isExclusive, readField, readFields, writeField } from "../jobs/job.ts";
import { jobKey } from "../keys.ts";
import { listAsDeadHeld, waitsForDead } from "./dead-holders.ts";
import { addBarrier, addHolder, dropBarrier, endHold, rankHeldLane, reopenLane } from "./lane-hold.ts";

/**
 * Lets a job that has just died hold its lane. It does not if it was deleted, cancelled or undone, if it is exclusive,
 * or if another job waits for it and so decides what its failure means.
 *
 * @cold
 */
export function holdForDead(s: Server, base: Bytes, id: Bytes, lane: Bytes): void {
  if (s.shared() || !waitsForDead(s, base, lane)) return;
  const row = jobKey(base, id);
  const [state, token, opts] = readFields(s, row, ["state", "attempts", "opts"]);
  if (state !== "dead" || token === false || isExclusive(opts)) return;
  for (const field of readFields(s, row, ["parent", "awaited_by", "cancel", "withdrawn", "clean_up"])) {
    if (field !== false) return;
  }
  writeField(s, row, "holds_lane", "1");
  addHolder(s, base, id, lane);
  addBarrier(s, base, id, lane, token);
  listAsDeadHeld(s, base, lane);
}

/** Opens the lane that a dead job holds, and returns whether there is one. @cold */
export function endDeadHold(s: Server, base: Bytes, id: Bytes): boolean {
  const row = jobKey(base, id);
  const lane = readField(s, row, "group");
  return lane !== false && clearField(s, row, "holds_lane") && endHold(s, base, id, lane);
}

/**
 * Turns a retried job into an ordinary holder, which keeps its lane while it waits for children. Call `resumeHolder` if
 * it becomes pending. In any other state, the next claim drops its entry.
 *
 * @cold
 */
export function reviveHolder(s: Server, base: Bytes, id: Bytes, lane: Bytes): void {
  if (!clearField(s, jobKey(base, id), "holds_lane")) return;
  dropBarrier(s, base, id, lane);
  rankHeldLane(s, base, lane);
  reopenLane(s, base, lane);
}
