/**
 * Requeues a dead job and resets its retry count.
 *
 * A parent that failed while waiting resumes waiting for unfinished children; failed children count as finished. A
 * child becomes unfinished again for a parent in the same queue. `attempts` is the fencing token and must not repeat,
 * so earlier attempts are added to `deferred` instead. `retried_after` lets readers subtract them. The history stays.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { CHILD_IGNORED, markFailures, reindexChild } from "../../store/flows/child-index.ts";
import { countOpen, openIn } from "../../store/flows/children.ts";
import {
  awaitingKey,
  childrenKey,
  deadKey,
  dependenciesKey,
  expiryKey,
  failedKey,
  jobKey,
  processedKey,
  ttlKey,
  unsuccessfulKey,
} from "../../store/keys.ts";
import { isExclusive } from "../../store/lanes/exclusive-job.ts";
import { writePairs } from "../bulk.ts";
import { placeReady, readPlace } from "../claim/waiting.ts";
import { restoreExclusive } from "../deduplication/exclusive-lane.ts";
import { queueOf } from "../flow/parent-links.ts";
import { hasStarted, noteRetry } from "../steps/journal.ts";

/** Positions in the fields that {@link reopenChild} reads. */
const PARENT_QUEUE = 0;
const PARENT_AS = 1;

/**
 * Marks a child as unfinished again, if its parent is in the same queue.
 *
 * @cold
 */
function reopenChild(s: Server, base: Bytes, id: Bytes, parent: Bytes): void {
  const call = s.call;
  const own = call("HMGET", jobKey(base, id), "parent_queue", "parent_as");
  const isNear = own[PARENT_QUEUE] === false || own[PARENT_QUEUE] === "" || own[PARENT_QUEUE] === queueOf(base);
  if (!isNear || !s.branded(parent)) return;
  const row = jobKey(base, parent);
  const child = own[PARENT_AS] === false ? id : own[PARENT_AS];
  if (call("HDEL", failedKey(row), child) === 1) reindexChild(s, row, child);
}

/** Counts a parent's failed children as finished, keeping their errors. Returns the number still unfinished. */
function acceptFailures(s: Server, row: Bytes): number {
  const call = s.call;
  const failed = call("HGETALL", failedKey(row));
  writePairs(s, unsuccessfulKey(row), failed);
  markFailures(s, row, CHILD_IGNORED);
  call("DEL", failedKey(row));
  let left = Math.max(0, openIn(s, call("GET", dependenciesKey(row))) - failed.length / 2);
  // Some may have failed before they were registered.
  if (call("EXISTS", childrenKey(row)) === 1) left = countOpen(s, row);
  call("SET", dependenciesKey(row), left);
  return left;
}

/** Type-checks the keys that {@link acceptFailures} writes. */
function readFailures(s: Server, base: Bytes, row: Bytes): void {
  s.call("HLEN", failedKey(row));
  s.call("HLEN", unsuccessfulKey(row));
  s.call("HLEN", processedKey(row));
  s.call("HLEN", childrenKey(row));
  s.call("GET", dependenciesKey(row));
  s.call("ZCARD", awaitingKey(base));
}

/**
 * Resumes a failed parent's wait if it has unfinished children. Returns whether it did.
 *
 * @cold
 */
function awaitAgain(s: Server, base: Bytes, id: Bytes): boolean {
  const row = jobKey(base, id);
  s.call("HDEL", row, "failed_child");
  s.call("ZREM", ttlKey(base), id);
  if (acceptFailures(s, row) === 0) return false;
  s.call("HSET", row, "state", "awaiting_children");
  s.call("ZADD", awaitingKey(base), s.now(), id);
  return true;
}

/**
 * Type-checks the keys needed to revive a child, or a parent that failed while waiting.
 *
 * @cold
 */
function readFamily(s: Server, base: Bytes, id: Bytes, parent: Bytes | false, isParent: boolean): void {
  if (isParent) readFailures(s, base, jobKey(base, id));
  if (parent !== false && s.branded(parent)) s.call("HLEN", failedKey(jobKey(base, parent)));
  s.call("ZCARD", ttlKey(base));
}

/** Positions in the fields that {@link readFinished} returns. */
export const FINISHED_ATTEMPTS = 0;
export const FINISHED_LANE = 1;
export const FINISHED_PRIORITY = 2;
export const FINISHED_STATE = 3;
const FINISHED_PARENT = 4;
export const FINISHED_FAILED_CHILD = 5;
export const FINISHED_DEDUP = 6;
export const FINISHED_OPTS = 7;
export const FINISHED_STEPS = 8;

/** Reads the fields needed to requeue a finished job. */
export function readFinished(s: Server, row: Bytes): (Bytes | false)[] {
  return s.call(
    "HMGET",
    row,
    "attempts",
    "group",
    "priority",
    "state",
    "parent",
    "failed_child",
    "dedup",
    "opts",
    "steps",
  );
}

/** Takes a job out of `dead` and resets its retry count. The caller places it. */
export function resetFinished(s: Server, base: Bytes, id: Bytes, fields: (Bytes | false)[]): void {
  const call = s.call;
  const row = jobKey(base, id);
  const attempts = fields[FINISHED_ATTEMPTS];
  readPlace(s, base, fields[FINISHED_LANE]);
  call("ZCARD", expiryKey(base));
  const parent = fields[FINISHED_PARENT];
  const isParent = fields[FINISHED_FAILED_CHILD] !== false;
  if (isParent || parent !== false) readFamily(s, base, id, parent, isParent);
  const lane = fields[FINISHED_LANE];
  if (lane !== false && isExclusive(fields[FINISHED_OPTS])) restoreExclusive(s, base, id, lane);
  call("ZREM", deadKey(base), id);
  call("ZREM", expiryKey(base), id);
  call("HDEL", row, "last_error", "stalled", "cancel", "owner", "finished_at", "suspended");
  if (attempts !== false) call("HSET", row, "state", "pending", "deferred", attempts, "ready_at", s.now());
  if (attempts !== false && call("HDEL", row, "started_at") === 1) call("HSET", row, "retried_after", attempts);
  if (attempts === "0") call("HDEL", row, "deferred");
  if (hasStarted(fields[FINISHED_STEPS]))
    noteRetry(s, row, fields[FINISHED_STATE] === "completed" ? "completed" : "dead");
  if (parent !== false) reopenChild(s, base, id, parent);
}

/** Revives a member of `dead`, whose hash must exist. */
export function reviveDead(s: Server, base: Bytes, id: Bytes, fields: (Bytes | false)[]): void {
  resetFinished(s, base, id, fields);
  if (fields[FINISHED_FAILED_CHILD] !== false && awaitAgain(s, base, id)) return;
  placeReady(s, base, id, fields[FINISHED_LANE], fields[FINISHED_PRIORITY]);
}
