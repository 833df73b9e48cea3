/**
 * Validates an acknowledgement and releases the lease.
 *
 * The token must be current, and the job active, or stalled and not yet reclaimed. An empty `owner` distinguishes a
 * stalled job from a deliberately requeued one, whose token is spent. Check order: existence, token, state.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { stopWaiting } from "../claim/waiting.ts";
import { occupyLane, releaseLane } from "../lane/lane.ts";
import { countOf, setCount } from "../row.ts";

/**
 * Reads the fields that an acknowledgement needs, in this order. An expired reservation was counted as an interruption;
 * it is returned as a stall, so that a late acknowledgement reverts both kinds of expiry in the same way.
 */
export function readHolder(s: Server, row: Bytes): (Bytes | false)[] {
  const holder = s.call(
    "HMGET",
    row,
    "attempts",
    "state",
    "owner",
    "group",
    "priority",
    "stalled",
    "deferred",
    "cancel",
    "dedup",
    "wait",
    "parent",
    "reserved",
    "started_at",
  );
  const token = holder[0];
  if (holder[2] === "" && token !== false && holder[11] === `-${token}`) {
    holder[5] = s.text(countOf(s, holder[5]) + 1);
    holder[6] = s.text(countOf(s, holder[6]) - 1);
    holder[11] = token;
  }
  return holder;
}

/** Whether a token is current. `0` is the initial value and is never valid. */
export function isCurrent(attempts: Bytes | false, token: Bytes): boolean {
  return token !== "0" && attempts === token;
}

/** Validates an acknowledgement and returns an error or an empty string. The command supplies `gone` and `stale`. */
export function judge(holder: (Bytes | false)[], token: Bytes, gone: Bytes, stale: Bytes): Bytes {
  const attempts = holder[0];
  if (attempts === false) return gone;
  if (token === "0" || attempts !== token) return stale;
  const state = holder[1];
  if (state === "active" || (state === "pending" && holder[2] !== false)) return "";
  return "EMQSTATE job is not active";
}

/** Removes a stalled job from its waiting set and reverts the stall count, since its worker did not crash. */
function leaveWaiting(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  stopWaiting(s, base, id, holder[3]);
  setCount(s, `${base}job:${id}`, "stalled", countOf(s, holder[5]) - 1);
  if (holder[11] !== false) setCount(s, `${base}job:${id}`, "deferred", countOf(s, holder[6]));
}

/** Removes an acknowledged job from its set without updating its hash, which is about to be deleted. */
export function leavePlace(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  const group = holder[3];
  if (holder[1] === "active") {
    s.call("ZREM", `${base}active`, id);
    if (group !== false) releaseLane(s, base, group);
  } else leaveWaiting(s, base, id, holder);
}

/** Releases an acknowledged job's lease. A late acknowledgement also reverts the stall. */
export function endLease(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  const group = holder[3];
  const row = `${base}job:${id}`;
  leavePlace(s, base, id, holder);
  if (group === false) s.call("HDEL", row, "owner");
  else s.call("HDEL", row, "owner", "held");
  if (holder[11] !== false) s.call("HDEL", row, "reserved", "drained");
}

/** Releases an acknowledged job's lease but keeps it counted as active, so that it blocks its ordered lane. */
export function keepLane(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[], group: Bytes): void {
  if (holder[1] === "active") s.call("ZREM", `${base}active`, id);
  else {
    leaveWaiting(s, base, id, holder);
    occupyLane(s, base, group);
  }
  s.call("HDEL", `${base}job:${id}`, "owner");
  s.call("HSET", `${base}job:${id}`, "held", "1");
}
