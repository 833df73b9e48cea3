/**
 * Stores the default concurrency limit for a lane while the lane is full and a claim has left jobs waiting in it.
 *
 * A full lane is off the ring. Scripts of every release look for such a lane in `glimit`, and put it back when a job
 * ends. The claim that fills a lane therefore copies the default there, and records the copy in `ginherited`.
 *
 * An emptied lane needs no copy. Its next job puts it on the ring, and a claim that finds it still full copies then.
 * The same goes for a lane that moves to the tail of a long ring, because its job usually ends before its next turn.
 *
 * A later release may omit the copy for a lane that is in `gactive`, after it has marked the queue. Only there does the
 * end of a job search the ring for its lane. A lane that returns too early is safe, because a claim checks it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { OMITS_COPIES } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { inheritedLimitsKey, laneLimitsKey, metaKey } from "../keys.ts";
import { clearLaneLimit, hasLaneLimit, LANE_SETTINGS_MAX, storedLaneLimit, writeLaneLimit } from "./lane-settings.ts";
import { ringPlaces } from "./ring.ts";

/** Whether the queue has the mark {@link OMITS_COPIES}. A damaged `meta` does not raise, so this may follow a write. */
export function omitsCopies(s: Server, base: Bytes): boolean {
  return s.peek(metaKey(base), "tenancy") === OMITS_COPIES;
}

/** Whether a lane may have left the ring at the default limit without a copy. */
export function mayLackCopy(s: Server, base: Bytes, lane: Bytes): boolean {
  return omitsCopies(s, base) && ringPlaces(s, base, lane) === 0;
}

/** Copies the default limit to a lane. `hasWritten`: this call has already written something. @cold */
export function inheritLimit(s: Server, base: Bytes, lane: Bytes, limit: number, hasWritten: boolean): void {
  // A server at `maxmemory` accepts the copies only after a deletion.
  if (!hasWritten) s.call("HDEL", inheritedLimitsKey(base), lane);
  s.call("HSET", inheritedLimitsKey(base), lane, limit);
  writeLaneLimit(s, base, lane, limit);
}

/**
 * Deletes a lane's limit if it is a copy. An older client may have replaced the copy with a setting.
 *
 * This comes late in a call, where an ACL's refusal would leave a job half moved. The copy equals the default, so such
 * a caller leaves it for the next one.
 *
 * @cold
 */
export function dropInheritedLimit(s: Server, base: Bytes, lane: Bytes): void {
  const copy = s.call("HGET", inheritedLimitsKey(base), lane);
  if (copy === false) return;
  const isCurrent = copy === storedLaneLimit(s, base, lane);
  if (s.unset(inheritedLimitsKey(base), lane) && isCurrent) clearLaneLimit(s, base, lane);
}

/** Returns the default limit that was copied to a lane, or `false`. */
export function storedInheritedLimit(s: Server, base: Bytes, lane: Bytes): Bytes | false {
  return s.call("HGET", inheritedLimitsKey(base), lane);
}

export function hasInheritedLimit(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("HEXISTS", inheritedLimitsKey(base), lane) === 1;
}

export function countInheritedLimits(s: Server, base: Bytes): number {
  return s.call("HLEN", inheritedLimitsKey(base));
}

/** Counts the lanes with a concurrency limit of their own. */
export function countOwnLimits(s: Server, base: Bytes): number {
  const count = s.call("HLEN", laneLimitsKey(base));
  return count === 0 ? 0 : count - countInheritedLimits(s, base);
}

/** Whether a lane can get a limit without exceeding {@link LANE_SETTINGS_MAX}. */
export function hasRoomForLimit(s: Server, base: Bytes, lane: Bytes): boolean {
  return hasLaneLimit(s, base, lane) || countOwnLimits(s, base) < LANE_SETTINGS_MAX;
}
