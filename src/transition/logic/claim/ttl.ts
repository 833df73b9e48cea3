/**
 * Expires jobs that do not start within their TTL.
 *
 * A claim deletes the deadline (claim-ttl.ts), so a started job never expires. A parent's TTL runs while it waits for
 * children.
 *
 * An expired job is dead with the error `expired`. Claims do not know the retention policy, so they leave the `ttl`
 * entry for the next sweep to apply it. Parents failed by a child are handled the same way.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { typeCheckAwaiting, unlistAwaiting } from "../../store/awaiting.ts";
import { findDueDeadlines, limitTime, listDeadline, unlistDeadlines } from "../../store/deadlines.ts";
import { emitDead, emitJobEvent, findAudience } from "../../store/events.ts";
import { dropOldest, expireAfter, isFinished, type Leavers, unlistFinished } from "../../store/finished.ts";
import { clearFields, deleteKept, readField, readFields, writeField } from "../../store/job.ts";
import { jobKey } from "../../store/keys.ts";
import { endAbsence } from "../../store/lanes/away-jobs.ts";
import { readLanes, releaseLane } from "../../store/lanes/lane.ts";
import { aliasesOf, type Names, readNames, releaseNames } from "../../store/name-release.ts";
import { freeHeldNames } from "../../store/names.ts";
import { stopWaiting, typeCheckPending } from "../../store/ready.ts";
import { notifyWaiters, waitedUntil } from "../../store/results.ts";
import { typeCheckSchedule, unscheduleJob } from "../../store/schedule.ts";
import { lastToken, rememberTokens } from "../../store/tokens.ts";
import type { RetentionPolicy } from "../finish/retention.ts";
import { type Notice, noteEnd, notifyDead } from "../flow/notify-parents.ts";
import { type Notified, startNotified } from "../flow/parent-links.ts";
import { deadKeepMs, deadLetter, readDeaths } from "../retry/dead-letter.ts";

/** The error for a job whose TTL expired. */
export const EXPIRED_ERROR = "expired";

/** The error for a doomed parent. */
const CHILD_ERROR = "a child job failed";

/**
 * Marks a job to fail without running. `CYCLE` leaves that to its caller. Other claims do not read `doomed`, so the job
 * also gets a TTL that has expired.
 *
 * @cold
 */
export function doomJob(s: Server, base: Bytes, id: Bytes, reason: Bytes): void {
  const row = jobKey(base, id);
  const state = readField(s, row, "state");
  writeField(s, row, "doomed", reason);
  if (state === "pending" || state === "scheduled") limitTime(s, base, id, -1, "0");
}

/** Whether `expires` has passed. */
function isOver(s: Server, expires: Bytes | false): boolean {
  return expires !== false && s.int(expires, 0, NUMBER_MAX) && s.num(expires) <= s.now();
}

/** An expired job and the data needed to fail it. */
export interface Overdue {
  readonly id: Bytes;
  /** Its location according to the job hash. */
  readonly state: Bytes | false;
  readonly group: Bytes | false;
  readonly dedup: Bytes | false;
  /** Whether it is first in an ordered lane, which it blocks while it is scheduled. */
  readonly blocksLane: boolean;
  readonly names: Names | false;
  /** Its pending parent notification. */
  readonly notice: Notice | false;
  readonly notified: Notified;
  /** When its stored outcome expires; 0 if not requested. */
  readonly until: number;
  readonly error: Bytes;
}

/** A `doomed` value with a NUL is the entry of a failed child. */
function errorOf(doomed: Bytes | false): Bytes {
  if (doomed === false) return EXPIRED_ERROR;
  return doomed.indexOf("\0") >= 0 ? CHILD_ERROR : doomed;
}

/** Positions in the fields that {@link readTimed} returns. */
const STATE = 0;
const LANE = 1;
const DEDUP = 2;
const WAIT = 3;
const EXPIRES = 4;
const PARENT = 5;
const LAST_ERROR = 6;
const FAILED_CHILD = 7;
const DOOMED = 8;
const HELD = 9;

/** Reads a job that has an entry in `ttl`. */
export function readTimed(s: Server, base: Bytes, id: Bytes): (Bytes | false)[] {
  return readFields(s, jobKey(base, id), [
    "state",
    "group",
    "dedup",
    "wait",
    "expires",
    "parent",
    "last_error",
    "failed_child",
    "doomed",
    "held",
  ]);
}

/** Describes an expired job and notifies waiting callers. `fields` come from {@link readTimed}. */
export function readOverdue(
  s: Server,
  base: Bytes,
  id: Bytes,
  fields: (Bytes | false)[],
  policy: RetentionPolicy,
  notified: Notified,
): Overdue {
  const names = readNames(s, base, id, fields[DEDUP], policy.deadCount === 0);
  const until = waitedUntil(s, fields[WAIT], policy.resultMs);
  const error = errorOf(fields[DOOMED]);
  const notice = noteEnd(s, base, id, fields[PARENT], "failed", error, true, notified);
  if (until > 0) notifyWaiters(s, base, id);
  if (findAudience(s, base) > 0) {
    if (error === EXPIRED_ERROR) emitJobEvent(s, base, "expired", id, fields[DEDUP], []);
    emitDead(s, base, id, fields[DEDUP], error);
  }
  return {
    id,
    state: fields[STATE],
    group: fields[LANE],
    dedup: fields[DEDUP],
    blocksLane: fields[HELD] !== false,
    names,
    notice,
    notified,
    until,
    error,
  };
}

/** Fails an expired job that has left its set, and releases its names. */
export function endOverdue(s: Server, base: Bytes, job: Overdue, names: Names | false, policy: RetentionPolicy): void {
  clearFields(s, jobKey(base, job.id), ["expires", "owner", "doomed", "held"]);
  if (job.state === "scheduled" && job.group !== false) {
    endAbsence(s, base, job.id, job.group);
    if (job.blocksLane) releaseLane(s, base, job.group);
  }
  if (job.state === "awaiting_children" || job.error === CHILD_ERROR)
    writeField(s, jobKey(base, job.id), "failed_child", "");
  deadLetter(s, base, job.id, job.error, deadKeepMs(policy, false), job.until);
  notifyDead(s, base, job.notice, job.error);
  releaseNames(s, base, names);
}

/** The due `ttl` entries that a sweep found. */
export interface OverdueEntries {
  /** All due IDs, in order. */
  readonly ids: Bytes[];
  readonly overdue: Overdue[];
  /** Jobs that a claim expired and that still need retention applied, with their aliases. */
  readonly ended: Bytes[];
  readonly aliases: Bytes[];
  /** IDs whose hash has a later deadline, with that deadline. */
  readonly later: Bytes[];
  readonly laterDeadlines: Bytes[];
  /** Dead jobs to evict. */
  readonly oldest: Leavers;
}

/** Finds up to `limit` due entries and notifies callers waiting for the expired jobs. */
export function findOverdue(s: Server, base: Bytes, limit: number, policy: RetentionPolicy): OverdueEntries {
  const none: Bytes[] = [];
  const ids = limit > 0 ? findDueDeadlines(s, base, limit) : none;
  const overdue: Overdue[] = [];
  const ended: Bytes[] = [];
  const later: Bytes[] = [];
  const laterDeadlines: Bytes[] = [];
  const waiting: Bytes[] = [];
  const rows: (Bytes | false)[][] = [];
  const lanes: Bytes[] = [];
  for (const id of ids) {
    const fields = readTimed(s, base, id);
    const state = fields[STATE];
    if (state === "pending" || state === "scheduled" || state === "awaiting_children") {
      if (isOver(s, fields[EXPIRES])) {
        waiting[waiting.length] = id;
        rows[rows.length] = fields;
        if (fields[LANE] !== false) lanes[lanes.length] = fields[LANE];
      } else if (fields[EXPIRES] !== false && s.int(fields[EXPIRES], 0, NUMBER_MAX)) {
        later[later.length] = id;
        laterDeadlines[laterDeadlines.length] = fields[EXPIRES];
      }
    } else if (state === "dead" && (fields[LAST_ERROR] === EXPIRED_ERROR || fields[FAILED_CHILD] !== false))
      ended[ended.length] = id;
  }
  if (waiting.length + ended.length === 0) {
    return { ids, overdue, ended, aliases: [], later, laterDeadlines, oldest: { ids: [], aliases: [] } };
  }
  readLanes(s, base, lanes, 1);
  typeCheckPending(s, base);
  typeCheckSchedule(s, base);
  typeCheckAwaiting(s, base);
  const notified = startNotified();
  const oldest = readDeaths(s, base, policy, waiting.length);
  const aliases = policy.deadCount === 0 ? aliasesOf(s, base, ended) : [];
  const stop = waiting.length;
  for (let i = 0; i < stop; i += 1) overdue[i] = readOverdue(s, base, waiting[i], rows[i], policy, notified);
  return { ids, overdue, ended, aliases, later, laterDeadlines, oldest };
}

/** Applies retention to a job that a claim expired. */
function retainExpired(s: Server, base: Bytes, id: Bytes, policy: RetentionPolicy): void {
  if (policy.deadCount === 0) {
    const token = lastToken(s, base, readField(s, jobKey(base, id), "attempts"));
    unlistFinished(s, base, "dead", id);
    deleteKept(s, jobKey(base, id));
    rememberTokens(s, base, [id], [token]);
  } else if (policy.deadMs > 0 && isFinished(s, base, "dead", id)) {
    expireAfter(s, base, id, policy.deadMs);
  }
}

/** Applies the findings of {@link findOverdue} and returns the IDs of the newly dead jobs. */
export function applyOverdue(s: Server, base: Bytes, found: OverdueEntries, policy: RetentionPolicy): Bytes[] {
  const dead: Bytes[] = [];
  unlistDeadlines(s, base, found.ids);
  const stop = found.later.length;
  for (let i = 0; i < stop; i += 1) listDeadline(s, base, found.later[i], found.laterDeadlines[i]);
  for (const job of found.overdue) {
    if (job.state === "awaiting_children") unlistAwaiting(s, base, job.id);
    if (job.state === "scheduled" || job.state === "awaiting_children") unscheduleJob(s, base, job.id);
    else stopWaiting(s, base, job.id, job.group);
    // Read again: its predecessor may have finished and passed it a name.
    const names = readNames(s, base, job.id, job.dedup, policy.deadCount === 0);
    endOverdue(s, base, job, names, policy);
    dead[dead.length] = job.id;
  }
  for (const id of found.ended) retainExpired(s, base, id, policy);
  freeHeldNames(s, found.aliases);
  dropOldest(s, base, "dead", found.oldest);
  return dead;
}
