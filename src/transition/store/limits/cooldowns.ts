/**
 * Cooldowns: the times before which a rate-limited lane, or the whole queue, starts no job.
 *
 * `rest` scores each lane with the end of its cooldown; the empty name stands for the queue. Such a lane is off the
 * ring. The ring's overflow shares the set, with negative scores (lanes/overflow.ts), and "throttled" covers both. A
 * back-off is a cooldown that a handler requested; `gbackoff` only records that cause, or that of a stopped lane
 * (stopped-lanes.ts).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { backoffKey, restKey } from "../keys.ts";

/** The cooldown end of a lane, or of the queue for an empty name; 0 for none, and negative in the overflow. */
export function rateLimitedUntil(s: Server, base: Bytes, subject: Bytes): number {
  const until = s.call("ZSCORE", restKey(base), subject);
  return until === false ? 0 : s.num(until);
}

/** Whether a lane is in the overflow or in a cooldown, including a due one that no claim has ended yet. */
export function isThrottled(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("ZSCORE", restKey(base), lane) !== false;
}

/** Starts or extends a lane or queue cooldown. Deletes before writing, so that it works at `maxmemory`. */
export function startCooldown(s: Server, base: Bytes, subject: Bytes, until: number): void {
  if (rateLimitedUntil(s, base, subject) >= until) return;
  s.call("ZREM", restKey(base), subject);
  s.call("ZADD", restKey(base), until, subject);
}

/** Whether a lane's cooldown is a back-off that has not ended. @cold */
export function isBackingOff(s: Server, base: Bytes, lane: Bytes): boolean {
  return backoffEnd(s, base, lane) > s.now();
}

export function typeCheckCooldowns(s: Server, base: Bytes): void {
  s.call("ZCARD", restKey(base));
}

/** Counts the overflow's lanes and the cooldowns. */
export function countThrottled(s: Server, base: Bytes): number {
  return s.call("ZCARD", restKey(base));
}

export function countCooldowns(s: Server, base: Bytes): number {
  return s.call("ZCOUNT", restKey(base), "0", "+inf");
}

/** Returns the names from rank `from` to `last`, inclusive. The overflow comes first. */
export function throttledLanes(s: Server, base: Bytes, from: number, last: number): Bytes[] {
  return s.call("ZRANGE", restKey(base), from, last);
}

/** Returns up to `most` names: the overflow's lanes, then the cooldowns that have run out. */
export function dueThrottled(s: Server, base: Bytes, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", restKey(base), "-inf", s.now(), "LIMIT", 0, most);
}

/** Returns up to `most` cooldowns that have run out. */
export function dueCooldowns(s: Server, base: Bytes, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", restKey(base), "0", s.now(), "LIMIT", 0, most);
}

/** Returns the first name and its score, or an empty list. */
export function firstThrottled(s: Server, base: Bytes): Bytes[] {
  return s.call("ZRANGE", restKey(base), 0, 0, "WITHSCORES");
}

/** Like {@link firstThrottled}, but skips the overflow. */
export function firstCooldown(s: Server, base: Bytes): Bytes[] {
  return s.call("ZRANGE", restKey(base), "0", "+inf", "BYSCORE", "LIMIT", "0", "1", "WITHSCORES");
}

/** Returns 1 if there was a cooldown. The caller returns a lane to the ring. */
export function clearCooldown(s: Server, base: Bytes, subject: Bytes): number {
  return s.call("ZREM", restKey(base), subject);
}

/** Deletes one or more cooldowns and their back-offs. The caller returns the lanes to the ring. */
export function clearCooldowns(s: Server, base: Bytes, subjects: Bytes[]): void {
  s.call("ZREM", backoffKey(base), ...subjects);
  s.call("ZREM", restKey(base), ...subjects);
}

/** Lets the next claim end a cooldown. Deletes before writing, so that it works at `maxmemory`. */
export function makeCooldownDue(s: Server, base: Bytes, subject: Bytes): void {
  s.call("ZREM", restKey(base), subject);
  s.call("ZADD", restKey(base), s.now(), subject);
}

/** Whether `rest` exists and has the right type. */
export function mayReadCooldowns(s: Server, base: Bytes): boolean {
  return s.holds(restKey(base)) === "zset";
}

export function typeCheckBackoffs(s: Server, base: Bytes): void {
  s.call("ZCARD", backoffKey(base));
}

/** Returns the end of the back-off of a lane, or of the queue for an empty name; 0 for none. */
export function backoffEnd(s: Server, base: Bytes, subject: Bytes): number {
  const until = storedBackoff(s, base, subject);
  return until === false ? 0 : s.num(until);
}

/** Returns the end of a lane's back-off, or `false`. */
export function storedBackoff(s: Server, base: Bytes, lane: Bytes): Bytes | false {
  return s.call("ZSCORE", backoffKey(base), lane);
}

/** Starts or extends the back-off of a lane or the queue. Deletes before writing, so that it works at `maxmemory`. */
export function startBackoff(s: Server, base: Bytes, subject: Bytes, until: number): void {
  const before = backoffEnd(s, base, subject);
  startCooldown(s, base, subject, until);
  if (before >= until) return;
  s.call("ZREM", backoffKey(base), subject);
  s.call("ZADD", backoffKey(base), until, subject);
}

export function clearBackoff(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZREM", backoffKey(base), lane);
}
