/**
 * Places the one job of single-admit.ts in its lane, reading only the lane settings that exist and matter.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  laneDepthsKey,
  laneKey,
  laneLimitsKey,
  orderedLanesKey,
  pausedLanesKey,
  restKey,
  ringKey,
} from "../../store/keys.ts";
import { isOrdered, isServable } from "../../store/lanes/lane.ts";
import { hasLaneIndex, indexFirstJob, indexLane } from "../../store/lanes/lane-index.ts";
import { hasOwnOrder } from "../../store/lanes/lane-settings.ts";
import { NO_PLACE, nextPlaceWithoutCooldowns } from "../../store/lanes/overflow.ts";
import { joinRingOf, RING_MAX } from "../../store/lanes/ring.ts";
import { placeInOrder } from "../claim/position.ts";

/** What is known about a lane before the first write. */
export interface LaneEntry {
  readonly lane: Bytes;
  readonly key: Bytes;
  /** Whether the job's hash may exist, or any lane may be ordered, paused or limited. */
  readonly hasOtherKeys: boolean;
  readonly isIndexed: boolean;
  readonly isEmpty: boolean;
  /** Whether the job brings the lane onto the ring. */
  readonly opens: boolean;
  /** The length of the ring, and the next score in its overflow if `rest` holds only that. */
  readonly lanes: number;
  readonly place: number;
  /** The order that places the job, as `orderOf` returns it. */
  readonly order: Bytes;
}

/** Reads and type-checks what {@link enterSingle} needs. `row` is the job's hash, and `order` the queue's. */
export function readLaneEntry(
  s: Server,
  base: Bytes,
  lane: Bytes,
  row: Bytes,
  order: Bytes,
  hasDefaults: boolean,
): LaneEntry {
  const call = s.call;
  const key = laneKey(base, lane);
  const ring = ringKey(base);
  let left = call(
    "EXISTS",
    ring,
    key,
    row,
    orderedLanesKey(base),
    pausedLanesKey(base),
    laneLimitsKey(base),
    restKey(base),
    laneDepthsKey(base),
  );
  const lanes = left > 0 ? call("LLEN", ring) : 0;
  if (lanes > 0) left -= 1;
  // A full ring nearly always has an overflow and an index. Finding those first can save the read of the lane.
  const isFull = lanes >= RING_MAX;
  const place = isFull ? nextPlaceWithoutCooldowns(s, base) : NO_PLACE;
  if (place !== NO_PLACE) left -= 1;
  let isIndexed = isFull && hasLaneIndex(s, base);
  const isEmpty = left === (isIndexed ? 1 : 0) || call("ZCARD", key) === 0;
  if (!isEmpty) left -= 1;
  if (!isFull && left > 0) isIndexed = hasLaneIndex(s, base);
  const hasOtherKeys = left > (isIndexed ? 1 : 0);
  const opens = isEmpty && (!hasOtherKeys || isServable(s, base, lane));
  // Only LIFO order gives the first job of a lane another score.
  if (isEmpty && order !== "lifo")
    return { lane, key, hasOtherKeys, isIndexed, isEmpty, opens, lanes, place, order: "" };
  const isStrict = hasDefaults ? isOrdered(s, base, lane) : hasOtherKeys && hasOwnOrder(s, base, lane);
  return { lane, key, hasOtherKeys, isIndexed, isEmpty, opens, lanes, place, order: isStrict ? "fifo" : order };
}

/** Adds a new job to its lane. */
export function enterSingle(s: Server, base: Bytes, entry: LaneEntry, id: Bytes, priority: number): void {
  placeInOrder(s, entry.key, entry.order, id, priority);
  if (entry.isIndexed && entry.isEmpty) indexFirstJob(s, base, entry.lane);
  else if (entry.isIndexed) indexLane(s, base, entry.lane);
  if (!entry.opens) return;
  if (entry.place === NO_PLACE) joinRingOf(s, base, entry.lane, entry.lanes);
  else s.call("ZADD", restKey(base), entry.place, entry.lane);
}
