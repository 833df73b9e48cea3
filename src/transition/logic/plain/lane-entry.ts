/**
 * Places the one job of single-admit.ts in its lane, reading only the lane settings that exist and matter.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { isOrdered, isServable } from "../../store/lanes/lane.ts";
import { hasLaneIndex, indexFirstJob, indexLane } from "../../store/lanes/lane-index.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { hasOwnOrder, isFirstLaneJob, mayHaveBlockedLanes } from "../../store/lanes/lane-settings.ts";
import { addToOverflowAt, NO_PLACE, nextPlaceWithoutCooldowns } from "../../store/lanes/overflow.ts";
import { joinRingOf, RING_MAX, ringLength } from "../../store/lanes/ring.ts";
import { placeInOrder } from "../../store/states/position.ts";
import { waitingKey } from "../../store/states/ready.ts";

/** What is known about a lane before the first write. */
export interface LaneEntry {
  readonly lane: Bytes;
  /** Whether the reads have also shown that the job does not exist. */
  readonly isKnownNew: boolean;
  /** Whether any lane may be paused, limited or in a cooldown. */
  readonly mayBeBlocked: boolean;
  readonly isIndexed: boolean;
  readonly isEmpty: boolean;
  /** Whether the job brings the lane onto the ring. */
  readonly opens: boolean;
  /** The length of the ring. */
  readonly lanes: number;
  /** The next score in the overflow of a full ring; `NO_PLACE` if the ring has room or a lane is in a cooldown. */
  readonly place: number;
  /** The order that places the job, as `orderOf` returns it. */
  readonly order: Bytes;
}

/** Reads and type-checks what {@link enterSingle} needs. `order` is the queue's. */
export function readLaneEntry(
  s: Server,
  base: Bytes,
  lane: Bytes,
  row: Bytes,
  order: Bytes,
  hasDefaults: boolean,
): LaneEntry {
  // The usual case for an idle queue, where one command answers all the reads below.
  if (order !== "lifo" && isFirstLaneJob(s, base, lane, row)) {
    return {
      lane,
      isKnownNew: true,
      mayBeBlocked: false,
      isIndexed: false,
      isEmpty: true,
      opens: true,
      lanes: 0,
      place: NO_PLACE,
      order: "",
    };
  }
  const lanes = ringLength(s, base);
  const place = lanes >= RING_MAX ? nextPlaceWithoutCooldowns(s, base) : NO_PLACE;
  const isIndexed = hasLaneIndex(s, base);
  const isEmpty = laneDepth(s, base, lane) === 0;
  const mayBeBlocked = mayHaveBlockedLanes(s, base);
  const opens = isEmpty && (!mayBeBlocked || isServable(s, base, lane));
  // Only LIFO order gives the first job of a lane another score.
  let laneOrder = "";
  if (!isEmpty || order === "lifo") {
    const isStrict = hasDefaults ? isOrdered(s, base, lane) : hasOwnOrder(s, base, lane);
    laneOrder = isStrict ? "fifo" : order;
  }
  return { lane, isKnownNew: false, mayBeBlocked, isIndexed, isEmpty, opens, lanes, place, order: laneOrder };
}

/** Adds a new job to its lane. */
export function enterSingle(s: Server, base: Bytes, entry: LaneEntry, id: Bytes, priority: number): void {
  placeInOrder(s, waitingKey(base, entry.lane), entry.order, id, priority);
  if (entry.isIndexed && entry.isEmpty) indexFirstJob(s, base, entry.lane);
  else if (entry.isIndexed) indexLane(s, base, entry.lane);
  if (!entry.opens) return;
  if (entry.place === NO_PLACE) joinRingOf(s, base, entry.lane, entry.lanes);
  else addToOverflowAt(s, base, entry.lane, entry.place);
}
