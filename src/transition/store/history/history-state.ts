/**
 * A queue's policy for lasting history, its counters, and whether its backlog refuses new jobs
 * (docs/protocol/snapshots.md).
 *
 * None of this is in `meta`, whose mere existence slows adds down, and whose writers can pause the queue. Adds and
 * claims learn of these keys from an `EXISTS` that they send anyway.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { BACKLOG_LATE_MS, BACKLOG_MEMORY_PERCENT } from "../../../protocol/shared-values.ts";
import type { Argument, Server } from "../../server.ts";
import { wholeOr } from "../jobs/job.ts";
import { pastBehindKey, pastStateKey } from "../keys.ts";

/** Whether endings get snapshots. It never raises. @inline */
export function isRecording(s: Server, base: Bytes): boolean {
  return s.peek(pastStateKey(base), "bound") !== "";
}

/** Returns a field of the state, or an empty string. */
export function readNote(s: Server, base: Bytes, field: Bytes): Bytes {
  return s.peek(pastStateKey(base), field);
}

/** Sets a field of the state, or deletes it for an empty value. It starts with a deletion, to work at `maxmemory`. */
export function writeNote(s: Server, base: Bytes, field: Bytes, value: Argument): void {
  s.call("HDEL", pastStateKey(base), field);
  if (value !== "") s.call("HSET", pastStateKey(base), field, value);
}

/** Returns `full` for a backlog at its bound, `late` if its oldest snapshot is overdue, or else an empty string. */
export function lagOf(bytes: number, bound: number, waitedMs: number): Bytes {
  if (bytes >= bound) return "full";
  return waitedMs >= BACKLOG_LATE_MS ? "late" : "";
}

/** Whether a backlog with this lag must stop growing. */
export function isOverLimit(s: Server, lag: Bytes): boolean {
  return lag === "full" || (lag === "late" && s.fullness() >= BACKLOG_MEMORY_PERCENT);
}

/** Whether history keeps producers from adding jobs. Every producer's ACL allows it. @cold */
export function refusesNewJobs(s: Server, base: Bytes): boolean {
  return isOverLimit(s, s.peek(pastBehindKey(base), "lag"));
}

/** Makes adds check the backlog. */
export function markBehind(s: Server, base: Bytes, lag: Bytes): void {
  s.call("HSET", pastBehindKey(base), "lag", lag);
}

/** Sets or deletes that mark, after the policy has changed or the backlog has shrunk. */
export function reviewBacklog(s: Server, base: Bytes): void {
  const [bound, required, bytes, since] = s.call("HMGET", pastStateKey(base), "bound", "required", "bytes", "since");
  s.call("DEL", pastBehindKey(base));
  if (bound === false || required !== "1") return;
  const lag = lagOf(wholeOr(s, bytes, 0), wholeOr(s, bound, 0), s.now() - wholeOr(s, since, s.now()));
  if (lag !== "") markBehind(s, base, lag);
}

/** Makes that mark count among keys that a shortcut expects to be missing, so that it needs no command of its own. */
export function gatherBehindMark(keys: Bytes[], base: Bytes): void {
  keys.push(pastBehindKey(base));
}
