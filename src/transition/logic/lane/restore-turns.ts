/**
 * Gives back the turns that lanes have spent on undone claims. A lane would otherwise wait for another whole round,
 * which takes seconds among thousands of lanes.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX, numberIn } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { countOf, readField } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { CURSOR, readCursor, writeCursor } from "../../store/lanes/cursor.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { isUnderLimit } from "../../store/lanes/lane-settings.ts";
import { firstOnRing, moveToHead } from "../../store/lanes/ring.ts";
import { laneWeight } from "./serve-lane.ts";

/**
 * Moves the lanes of the jobs `ids` to the front of the ring, in that order. A lane whose turn has five jobs moves for
 * every fifth job, so that shares still follow the weights. The clock decides where that count starts.
 *
 * @cold
 */
export function restoreTurns(s: Server, base: Bytes, ids: Bytes[]): void {
  const head = firstOnRing(s, base);
  if (head === false) return;
  const cursor = readCursor(s, base);
  const credit = cursor === false ? 0 : countOf(s, cursor[CURSOR.credit]);
  // The number of lanes before the turn of the jobs without a lane, or -1 if there are none.
  let ahead = cursor === false ? -1 : numberIn(s, cursor[CURSOR.ahead], NUMBER_MAX, -1);
  for (let i = ids.length - 1; i >= 0; i -= 1) {
    const lane = readField(s, jobKey(base, ids[i]), "group");
    if (lane === false) ahead = credit > 0 ? 1 : 0;
    // The overflow may still list a lane that is paused or full.
    else if (isUnderLimit(s, base, lane) && endsTurn(s, base, lane, s.now() + i)) {
      moveToHead(s, base, lane);
      if (ahead >= 0) ahead += 1;
    }
  }
  // The credit belongs to the first lane, so a lane in the middle of its turn stays there.
  if (credit > 0) moveToHead(s, base, head);
  if (ahead >= 0) writeCursor(s, base, 0, credit, cursor === false ? 0 : countOf(s, cursor[CURSOR.share]), ahead);
}

function endsTurn(s: Server, base: Bytes, lane: Bytes, count: number): boolean {
  const turn = Math.max(1, Math.min(laneWeight(s, base, lane), laneDepth(s, base, lane)));
  return Math.floor(count / turn) * turn === count;
}
