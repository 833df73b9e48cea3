/**
 * What default retention records about failures under a week old, in two fields of `metrics:failed`.
 *
 * A script cannot see the server's memory. So a worker that sees room stores `allowed`, the size to which `dead` may
 * grow before a recent failure is deleted. It is a number and not a switch, so that growth stops if no worker renews
 * it. `lost` counts the recent failures that were deleted, until a worker takes the count for its log.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { wholeOr } from "../jobs/job.ts";
import { deadKey, metricsKey } from "../keys.ts";

const RECENT_MS = 604800000;

function readCount(s: Server, base: Bytes, field: Bytes): number {
  const key = metricsKey(base, "failed");
  return s.holds(key) === "hash" ? wholeOr(s, s.call("HGET", key, field), 0) : 0;
}

/** A queue in which no job has died has no such hash, and needs none. */
function writeCount(s: Server, base: Bytes, field: Bytes, count: number): void {
  const key = metricsKey(base, "failed");
  if (s.holds(key) !== "hash") return;
  if (count === 0) s.call("HDEL", key, field);
  else s.call("HSET", key, field, count);
}

/** Sets the allowance, or withdraws it with 0. */
export function allowDead(s: Server, base: Bytes, size: number): void {
  writeCount(s, base, "allowed", size);
}

/** Returns how many of the oldest jobs may go when `dead` reaches `size`: those that are old, or not allowed for. */
export function countExpendable(s: Server, base: Bytes, size: number): number {
  const allowed = readCount(s, base, "allowed");
  if (allowed === 0) return size;
  return Math.max(size - allowed, s.call("ZCOUNT", deadKey(base), "-inf", s.now() - RECENT_MS));
}

/** Counts those of these dead jobs that are recent. */
export function countRecent(s: Server, base: Bytes, ids: Bytes[]): number {
  let count = 0;
  for (const id of ids) if (wholeOr(s, s.call("ZSCORE", deadKey(base), id), 0) > s.now() - RECENT_MS) count += 1;
  return count;
}

/** Records that default retention has deleted `count` recent failures. */
export function noteLost(s: Server, base: Bytes, count: number): void {
  if (count > 0) writeCount(s, base, "lost", readCount(s, base, "lost") + count);
}

/** Returns that count, and resets it. */
export function takeLostCount(s: Server, base: Bytes): number {
  const count = readCount(s, base, "lost");
  if (count > 0) writeCount(s, base, "lost", 0);
  return count;
}
