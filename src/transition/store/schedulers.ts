/**
 * Schedulers. Each has a record (`repeat:<name>` or `cron:<name>`) and a member of the matching sorted set, which
 * always exist together. `set` and `record` are those two keys, as the command declares them.
 *
 * The score is the next occurrence in server ms. An ended scheduler keeps both, with a score that is never due.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import { numberIn } from "../bound.ts";
import { layout } from "../layout.ts";
import type { Argument, Server } from "../server.ts";
import { cronKey, queueKey, repeatsKey, schedulerKey } from "./keys.ts";

/** The fields that {@link readRecord} returns. */
export const RECORD = layout([
  "every_ms",
  "template",
  "rev",
  "limit",
  "until",
  "overlap",
  "fired",
  "last",
  "group",
  "skipped",
  "earlier",
]);

/** Reads the record fields that operations use. A missing template means the record does not exist. */
export function readRecord(s: Server, record: Bytes): (Bytes | false)[] {
  return s.call("HMGET", record, ...RECORD.all);
}

/** Parses a record field; 0 if absent or invalid. */
export function numberOf(s: Server, field: Bytes | false): number {
  return field !== false && s.int(field, 0, ENDED_AT) ? s.num(field) : 0;
}

/** Whether a score equals the caller's timestamp. A fractional score never does. */
export function isNextAt(s: Server, score: Bytes | false, at: Bytes): boolean {
  return score !== false && s.int(score, 0, ENDED_AT) && s.num(score) === s.num(at);
}

/** A paused scheduler's next occurrence, or `false`. An update by an earlier release ends the pause. */
export function pausedOccurrence(s: Server, score: Bytes | false, paused: Bytes | false): Bytes | false {
  return numberOf(s, score) === ENDED_AT ? paused : false;
}

/** Whether the record has the expected revision; 0 matches any. */
export function isOfRevision(s: Server, fields: (Bytes | false)[], rev: Bytes): boolean {
  return rev === "0" || numberOf(s, fields[RECORD.rev]) === s.num(rev);
}

/** Returns the next occurrence's score, or `ENDED_AT` if the scheduler has ended after `fired` occurrences. */
export function withinEnd(s: Server, fields: (Bytes | false)[], at: number, fired: number): number {
  const limit = fields[RECORD.limit];
  const until = fields[RECORD.until];
  if (limit !== false && fired >= numberOf(s, limit)) return ENDED_AT;
  if (until !== false && at > numberOf(s, until)) return ENDED_AT;
  return at;
}

/** Records skipped occurrences. */
export function noteSkipped(
  s: Server,
  record: Bytes,
  before: Bytes | false,
  count: number,
  slot: Bytes,
  why: Bytes,
): void {
  const skipped = Math.min(numberOf(s, before) + count, ENDED_AT);
  s.call("HSET", record, "skipped", skipped, "skip_slot", slot, "skip_why", why);
}

/** Returns a set's earliest occurrence, or `ENDED_AT`. A non-integer score counts as due. */
function firstOf(s: Server, set: Bytes): number {
  const head = s.call("ZRANGE", set, 0, 0, "WITHSCORES");
  if (head.length === 0) return ENDED_AT;
  return s.int(head[1], 0, ENDED_AT) ? s.num(head[1]) : 0;
}

/**
 * Returns the ms until the queue's next scheduler occurrence: 0 if one is due, or -1 for none.
 *
 * @cold
 */
export function repeatIn(s: Server, base: Bytes): number {
  const first = Math.min(firstOf(s, repeatsKey(base)), firstOf(s, cronKey(base)));
  return first === ENDED_AT ? -1 : Math.max(0, first - s.now());
}

export function hasSchedulers(s: Server, base: Bytes): boolean {
  return s.call("EXISTS", repeatsKey(base), cronKey(base)) > 0;
}

/** Returns the set of a kind of scheduler, `repeat` or `cron`. */
export function schedulerSet(base: Bytes, kind: Bytes): Bytes {
  return queueKey(base, kind);
}

export function typeCheckSchedulers(s: Server, set: Bytes): void {
  s.call("ZCARD", set);
}

export function countSchedulers(s: Server, set: Bytes): number {
  return s.call("ZCARD", set);
}

/** Returns a scheduler's score, or `false` if it is not listed. */
export function readNextRun(s: Server, set: Bytes, name: Bytes): Bytes | false {
  return s.call("ZSCORE", set, name);
}

/** Lists a scheduler, or changes its next occurrence. At `maxmemory`, a deletion must come first. */
export function writeNextRun(s: Server, set: Bytes, name: Bytes, at: Argument): void {
  s.call("ZADD", set, at, name);
}

/** Like {@link writeNextRun}, but deletes before writing, so that it works at `maxmemory`. */
export function moveNextRun(s: Server, set: Bytes, name: Bytes, at: Argument): void {
  s.call("ZREM", set, name);
  s.call("ZADD", set, at, name);
}

/** Returns 1 if the scheduler was listed. */
export function unindexScheduler(s: Server, set: Bytes, name: Bytes): number {
  return s.call("ZREM", set, name);
}

/** Returns up to `most` due schedulers, skipping the first `offset`. */
export function dueSchedulers(s: Server, set: Bytes, offset: number, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", set, "-inf", s.now(), "LIMIT", offset, most);
}

export function hasRecord(s: Server, record: Bytes): boolean {
  return s.call("HEXISTS", record, "template") === 1;
}

export function readRecordField(s: Server, record: Bytes, field: Bytes): Bytes | false {
  return s.call("HGET", record, field);
}

/** @inline */
export function readRecordFields(s: Server, record: Bytes, fields: Bytes[]): (Bytes | false)[] {
  return s.call("HMGET", record, ...fields);
}

/** Writes alternating fields and values. @inline */
export function writeRecordFields(s: Server, record: Bytes, pairs: Argument[]): void {
  s.call("HSET", record, ...pairs);
}

/** @inline */
export function clearRecordFields(s: Server, record: Bytes, fields: Bytes[]): void {
  s.call("HDEL", record, ...fields);
}

/** Returns alternating fields and values. */
export function readWholeRecord(s: Server, set: Bytes, name: Bytes): Bytes[] {
  return s.call("HGETALL", schedulerKey(set, name));
}

/** Returns 1 if the record existed. */
export function deleteRecord(s: Server, record: Bytes): number {
  return s.call("DEL", record);
}

/** Returns the record of a scheduler in a set. */
export function recordOf(set: Bytes, name: Bytes): Bytes {
  return schedulerKey(set, name);
}

/** Returns a set's earliest future occurrence, or `ENDED_AT`. */
export function firstFutureRun(s: Server, set: Bytes): number {
  const call = s.call;
  const next = call("ZRANGEBYSCORE", set, `(${s.text(s.now())}`, "+inf", "LIMIT", 0, 1);
  if (next.length === 0) return ENDED_AT;
  return numberIn(s, call("ZSCORE", set, next[0]), ENDED_AT, ENDED_AT);
}

/** Whether a time comes before all others of the set. */
export function isEarliestRun(s: Server, set: Bytes, at: number): boolean {
  if (at === ENDED_AT) return false;
  const head = s.call("ZRANGE", set, 0, 0);
  if (head.length === 0) return true;
  const score = s.call("ZSCORE", set, head[0]);
  return score === false || !s.int(score, 0, ENDED_AT) || at <= s.num(score);
}
