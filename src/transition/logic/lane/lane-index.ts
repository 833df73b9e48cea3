/**
 * Keeps the lane index current while it exists (docs/protocol/lanes.md). Only `GINDEX` creates it.
 *
 * An update copies the lane's real depth instead of applying a difference, so it also corrects whatever a client
 * without the index did to that lane. It uses only commands that the producer and worker ACL rules already allow.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";

/** Whether the queue has a lane index. Never raises, so it may follow a write. */
export function hasLaneIndex(s: Server, base: Bytes): boolean {
  return s.holds(`${base}gindex:depths`) === "zset" && s.holds(`${base}gindex:names`) === "zset";
}

/** Reads a lane's recorded depth, or a number of the index itself, such as `{total}`. A missing one is 0. */
export function indexValue(s: Server, base: Bytes, member: Bytes): number {
  const score = s.call("ZSCORE", `${base}gindex:depths`, member);
  return score !== false && s.int(score, 0, NUMBER_MAX) ? s.num(score) : 0;
}

/**
 * Records a lane's depth in an existing index. Returns whether it had changed.
 *
 * @cold
 */
export function indexLane(s: Server, base: Bytes, group: Bytes): boolean {
  const call = s.call;
  const depth = call("ZCARD", `${base}g:${group}:pending`);
  const recorded = indexValue(s, base, group);
  if (depth === recorded) return false;
  const depths = `${base}gindex:depths`;
  call("ZADD", depths, depth, group, indexValue(s, base, "{total}") + depth - recorded, "{total}");
  if (recorded === 0) call("ZADD", `${base}gindex:names`, 0, group);
  if (depth === 0) {
    call("ZREM", depths, group);
    call("ZREM", `${base}gindex:names`, group);
  }
  return true;
}

/**
 * Updates the index, if there is one. Call after adding jobs to a lane or removing them.
 *
 * @cold
 */
export function laneChanged(s: Server, base: Bytes, group: Bytes): void {
  if (hasLaneIndex(s, base)) indexLane(s, base, group);
}
