/**
 * Operator actions that keep jobs with one deduplication ID, or of one scheduler, from overlapping.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, scheduleKey } from "../../store/keys.ts";
import { PARKED_AT } from "../../store/name-release.ts";
import { assignName, nameOwner } from "../../store/names.ts";
import { readRecordField, recordOf, schedulerSet, writeRecordFields } from "../../store/schedulers.ts";

/** Maximum successors that one retry passes to find its place. */
const CHAIN_MAX = 1000;

/** How the options of a scheduler's job start. */
const OCCURRENCE_PREFIX = '{"repeat":"';

/** Whether a job waits for its predecessor to finish. */
export function isSuccessor(s: Server, base: Bytes, id: Bytes): boolean {
  const score = s.call("ZSCORE", scheduleKey(base), id);
  return score !== false && s.int(score, PARKED_AT, PARKED_AT) && s.call("HEXISTS", jobKey(base, id), "follows") === 1;
}

function isUnfinished(s: Server, base: Bytes, id: Bytes): boolean {
  const state = s.branded(id) ? s.call("HGET", jobKey(base, id), "state") : false;
  return state !== false && state !== "dead" && state !== "completed";
}

/** Returns a job's waiting successor, or an empty string. */
function successorOf(s: Server, base: Bytes, id: Bytes): Bytes {
  const next = s.call("HGET", jobKey(base, id), "next");
  return next !== false && s.call("HGET", jobKey(base, next), "follows") === id ? next : "";
}

/** Returns the record of the scheduler that created a job, if it forbids overlap; otherwise an empty string. */
function exclusiveScheduler(s: Server, base: Bytes, opts: Bytes | false): Bytes {
  if (opts === false || opts.indexOf(OCCURRENCE_PREFIX) !== 0) return "";
  const stop = opts.indexOf('","slot":');
  let name = "";
  let at = OCCURRENCE_PREFIX.length;
  while (at < stop) {
    if (s.char(opts, at) === "\\") at += 1;
    name = `${name}${s.char(opts, at)}`;
    at += 1;
  }
  if (!s.name(name)) return "";
  for (const kind of ["cron", "repeat"]) {
    const record = recordOf(schedulerSet(base, kind), name);
    if (readRecordField(s, record, "overlap") === "skip") return record;
  }
  return "";
}

/**
 * Gives a retried job its deduplication ID and its place in a scheduler back. Returns the unfinished job that it must
 * follow, or an empty string.
 *
 * @cold
 */
export function reclaimExclusivity(
  s: Server,
  base: Bytes,
  id: Bytes,
  dedup: Bytes | false,
  opts: Bytes | false,
): Bytes {
  const call = s.call;
  const record = exclusiveScheduler(s, base, opts);
  const last = record === "" ? false : readRecordField(s, record, "last");
  const name = dedup === false ? "" : dedup;
  const holder = name === "" ? false : nameOwner(s, base, name);
  call("HDEL", jobKey(base, id), "next");
  if (record !== "") writeRecordFields(s, record, ["last", id]);
  if (holder !== false && holder !== id && isUnfinished(s, base, holder)) return holder;
  if (name !== "") assignName(s, base, name, id);
  return last !== false && last !== id && isUnfinished(s, base, last) ? last : "";
}

/**
 * Schedules a job to run after `first` and its successors. `tails` caches the last successor of each job in a call.
 *
 * @cold
 */
export function followJob(s: Server, base: Bytes, id: Bytes, first: Bytes, tails: Record<string, Bytes>): void {
  const call = s.call;
  const cached = tails[`t:${first}`];
  let tail = cached === undefined ? first : cached;
  let next = successorOf(s, base, tail);
  let steps = 0;
  while (next !== "" && steps < CHAIN_MAX) {
    tail = next;
    next = successorOf(s, base, tail);
    steps += 1;
  }
  tails[`t:${first}`] = id;
  // Successors are looked up only for jobs that have this field.
  for (const each of [tail, id]) {
    if (call("HEXISTS", jobKey(base, each), "dedup") === 0) call("HSET", jobKey(base, each), "dedup", "");
  }
  call("HSET", jobKey(base, tail), "next", id);
  call("HSET", jobKey(base, id), "state", "scheduled", "follows", tail);
  call("ZADD", scheduleKey(base), PARKED_AT, id);
  if (next === "") return;
  call("HSET", jobKey(base, id), "next", next);
  call("HSET", jobKey(base, next), "follows", id);
}
