/**
 * The deadlines of jobs with a TTL. A deadline is stored in the job's `expires` field and indexed in the `ttl` set, so
 * that idle queues find it too. The field is authoritative: a stale index entry is dropped when it is due.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Argument, Server } from "../../server.ts";
import { removeMembers } from "../bulk.ts";
import { jobKey, ttlKey } from "../keys.ts";
import { clearField, wholeOr, writeField } from "./job.ts";

/** Raises `WRONGTYPE` if the index is damaged. */
export function typeCheckTtls(s: Server, base: Bytes): void {
  s.call("ZCARD", ttlKey(base));
}

export function countTtls(s: Server, base: Bytes): number {
  return s.call("ZCARD", ttlKey(base));
}

/** Makes a sweep examine a job at `time`. */
export function indexTtl(s: Server, base: Bytes, id: Bytes, time: Argument): void {
  s.call("ZADD", ttlKey(base), time, id);
}

export function unindexTtl(s: Server, base: Bytes, id: Bytes): void {
  s.call("ZREM", ttlKey(base), id);
}

export function unindexTtls(s: Server, base: Bytes, ids: Bytes[]): void {
  removeMembers(s, ttlKey(base), ids);
}

/** Returns up to `most` jobs whose index entry is due. */
export function findDueTtls(s: Server, base: Bytes, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", ttlKey(base), "-inf", s.now(), "LIMIT", 0, most);
}

function setTtl(s: Server, base: Bytes, id: Bytes, until: Argument): void {
  writeField(s, jobKey(base, id), "expires", until);
  indexTtl(s, base, id, until);
}

/** Sets a job's deadline. It works at `maxmemory`, because its first write is a deletion. */
export function replaceTtl(s: Server, base: Bytes, id: Bytes, until: Argument): void {
  unindexTtl(s, base, id);
  setTtl(s, base, id, until);
}

/** Sets a TTL of `ms` from the job's due time (-1 for now). */
export function startTtl(s: Server, base: Bytes, id: Bytes, due: number, ms: Bytes): void {
  setTtl(s, base, id, Math.min(Math.max(due, s.now()) + s.num(ms), NUMBER_MAX));
}

/** Removes a job's TTL. */
export function clearTtl(s: Server, base: Bytes, id: Bytes): void {
  clearField(s, jobKey(base, id), "expires");
  unindexTtl(s, base, id);
}

/** Shifts the deadline with the due time. A value that is not a number is left unchanged. @cold */
export function shiftTtl(s: Server, base: Bytes, id: Bytes, expires: Bytes, byMs: number): void {
  if (s.int(expires, 0, NUMBER_MAX)) replaceTtl(s, base, id, Math.max(0, Math.min(s.num(expires) + byMs, NUMBER_MAX)));
}

/** Returns when a sweep will examine a job, or `false`. */
export function readIndexedTtl(s: Server, base: Bytes, id: Bytes): Bytes | false {
  return s.call("ZSCORE", ttlKey(base), id);
}

/** Whether the next sweeps will examine a job. */
export function isTtlDue(s: Server, base: Bytes, id: Bytes): boolean {
  return wholeOr(s, readIndexedTtl(s, base, id), NUMBER_MAX) <= s.now();
}

/** Leaves a job that has died outside a handler to the next sweep, which reports it and applies retention. */
export function leaveToSweep(s: Server, base: Bytes, id: Bytes): void {
  indexTtl(s, base, id, s.now());
}
