/**
 * A scheduler's record (`repeat:<name>` or `cron:<name>`) and its set member, which always exist together.
 *
 * The score is the next occurrence in server ms. An ended scheduler keeps both, with a score that is never due.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { cronKey, repeatsKey } from "../../store/keys.ts";
import { emitEvent } from "../event/event.ts";

/** The score of an ended scheduler, which is never due. */
export const ENDED_AT = 9007199254740991;

/** Fields in the order in which {@link readRecord} reads them. */
export const EVERY_FIELD = 0;
export const TEMPLATE_FIELD = 1;
export const REV_FIELD = 2;
export const LIMIT_FIELD = 3;
export const UNTIL_FIELD = 4;
export const OVERLAP_FIELD = 5;
export const FIRED_FIELD = 6;
export const LAST_FIELD = 7;
export const GROUP_FIELD = 8;
export const SKIPPED_FIELD = 9;

/** Reads the record fields that operations use. A missing template means the record does not exist. */
export function readRecord(s: Server, record: Bytes): (Bytes | false)[] {
  return s.call(
    "HMGET",
    record,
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
  );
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
  return rev === "0" || numberOf(s, fields[REV_FIELD]) === s.num(rev);
}

/** Returns the next occurrence's score, or `ENDED_AT` if the scheduler has ended after `fired` occurrences. */
export function withinEnd(s: Server, fields: (Bytes | false)[], at: number, fired: number): number {
  const limit = fields[LIMIT_FIELD];
  const until = fields[UNTIL_FIELD];
  if (limit !== false && fired >= numberOf(s, limit)) return ENDED_AT;
  if (until !== false && at > numberOf(s, until)) return ENDED_AT;
  return at;
}

/** Emits the event for skipped occurrences. Call before the first write. */
export function emitSkipped(s: Server, base: Bytes, name: Bytes, count: number, slot: Bytes, why: Bytes): void {
  emitEvent(s, base, "skipped", "", ["repeat", name, "slot", slot, "count", s.text(count), "why", why]);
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
  const head = s.call("ZRANGE", set, 0, 0);
  if (head.length === 0) return ENDED_AT;
  const score = s.call("ZSCORE", set, head[0]);
  return score !== false && s.int(score, 0, ENDED_AT) ? s.num(score) : 0;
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
