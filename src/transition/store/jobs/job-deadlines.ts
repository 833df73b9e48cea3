/**
 * The times by which jobs must finish. Each is in the job's `deadline_at` field and indexed in the `deadlines` set.
 *
 * The field is authoritative. Finishing or deleting a job leaves its entry, so that other jobs pay nothing, and
 * `OVERDUE` drops it later.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { dueIn, NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { deadlinesKey, jobKey } from "../keys.ts";
import { wholeOr, writeFields } from "./job.ts";

/** Also raises `WRONGTYPE` if the index is damaged. */
export function countJobDeadlines(s: Server, base: Bytes): number {
  return s.call("ZCARD", deadlinesKey(base));
}

export function indexJobDeadline(s: Server, base: Bytes, id: Bytes, at: number): void {
  s.call("ZADD", deadlinesKey(base), at, id);
}

export function unindexJobDeadline(s: Server, base: Bytes, id: Bytes): void {
  s.call("ZREM", deadlinesKey(base), id);
}

/** Gives a job `ms` from now to finish. @cold */
export function startJobDeadline(s: Server, base: Bytes, id: Bytes, ms: Bytes): void {
  const at = dueIn(s, wholeOr(s, ms, NUMBER_MAX));
  writeFields(s, jobKey(base, id), ["deadline_ms", ms, "deadline_at", at]);
  indexJobDeadline(s, base, id, at);
}

/** Returns up to `most` jobs whose entry is due. */
export function findDueJobDeadlines(s: Server, base: Bytes, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", deadlinesKey(base), "-inf", s.now(), "LIMIT", 0, most);
}

/** Returns up to `most` neighbouring entries. The time chooses which, so that repeated calls reach them all. */
export function sampleJobDeadlines(s: Server, base: Bytes, most: number): Bytes[] {
  const pages = Math.max(1, Math.ceil(countJobDeadlines(s, base) / most));
  const from = (s.now() - Math.floor(s.now() / pages) * pages) * most;
  return s.call("ZRANGE", deadlinesKey(base), from, from + most - 1);
}

/** Returns the ms until the first entry is due, or -1 if there is none. */
export function nextJobDeadlineIn(s: Server, base: Bytes): number {
  const head = s.call("ZRANGE", deadlinesKey(base), 0, NUMBER_MAX, "BYSCORE", "LIMIT", 0, 1, "WITHSCORES");
  return head.length === 0 ? -1 : Math.max(0, s.scaled(head[1], 1) - s.now());
}
