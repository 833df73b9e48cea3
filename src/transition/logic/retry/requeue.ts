/**
 * Delays, requeues, retries or fails an active job.
 *
 * Each step reads its destination, then releases the lease. That write is allowed at `maxmemory`, and deletes `owner`
 * so that a token cannot be used twice.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, scheduleKey } from "../../store/keys.ts";
import { readLanes } from "../../store/lanes/lane.ts";
import { keepsLane } from "../../store/lanes/lane-hold.ts";
import { readNames, releaseNames } from "../../store/name-release.ts";
import { dueIn } from "../bound.ts";
import { placeAtLaneFront, placeReturned, readPlace } from "../claim/waiting.ts";
import { emitJobEvent } from "../event/event.ts";
import {
  JOB_CANCEL,
  JOB_DEDUP,
  JOB_DEFERRED,
  JOB_LANE,
  JOB_OWNER,
  JOB_PARENT,
  JOB_PRIORITY,
  JOB_STALLED,
  JOB_STATE,
  JOB_TOKEN,
  JOB_WAIT,
} from "../finish/job-fields.ts";
import { notifyWaiters, waitedUntil } from "../finish/result.ts";
import { dropOldest, type RetentionPolicy } from "../finish/retention.ts";
import { endLease, keepLane } from "../finish/settle.ts";
import { noteEnd, notifyDead } from "../flow/notify-parents.ts";
import { countOf } from "../row.ts";
import { deadLetter, readDeaths } from "./dead-letter.ts";
import { recordAttempt } from "./history.ts";

/**
 * Releases the lease of a job about to be scheduled, which keeps blocking an ordered lane. Type-checks all keys that
 * scheduling uses before the first write.
 */
function leaveForSchedule(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  const group = holder[JOB_LANE];
  s.call("ZCARD", scheduleKey(base));
  if (group !== false) readLanes(s, base, [group], 1);
  if (group !== false && keepsLane(s, base, id, group)) keepLane(s, base, id, holder, group);
  else endLease(s, base, id, holder);
}

/** Returns a field's value, or an empty string. */
function textOrEmpty(field: Bytes | false): Bytes {
  return field === false ? "" : field;
}

/** Emits the event for a job scheduled until `due`. */
function emitScheduled(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[], due: number): void {
  emitJobEvent(s, base, "scheduled", id, holder[JOB_DEDUP], ["dueAt", s.text(due)]);
}

/** Reports that an attempt failed. */
function emitFailed(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[], error: Bytes): void {
  emitJobEvent(s, base, "failed", id, holder[JOB_DEDUP], ["attempts", textOrEmpty(holder[JOB_TOKEN]), "error", error]);
}

/** Schedules an acknowledged job and counts the interruption. `audience` comes from `findAudience`. */
export function defer(
  s: Server,
  base: Bytes,
  id: Bytes,
  holder: (Bytes | false)[],
  due: number,
  audience: number,
): void {
  const call = s.call;
  const row = jobKey(base, id);
  if (audience > 0) emitScheduled(s, base, id, holder, due);
  leaveForSchedule(s, base, id, holder);
  call("HSET", row, "state", "scheduled", "deferred", countOf(s, holder[JOB_DEFERRED]) + 1);
  call("ZADD", scheduleKey(base), due, id);
}

/** Requeues an acknowledged job at its position and counts the interruption. */
export function requeueHeld(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  const call = s.call;
  const row = jobKey(base, id);
  const group = holder[JOB_LANE];
  readPlace(s, base, group);
  const ordered = keepsLane(s, base, id, group);
  endLease(s, base, id, holder);
  call("HSET", row, "state", "pending", "deferred", countOf(s, holder[JOB_DEFERRED]) + 1);
  if (ordered && group !== false) placeAtLaneFront(s, base, id, group);
  else placeReturned(s, base, id, group, holder[JOB_PRIORITY]);
}

/** Marks an acknowledged job dead. */
export function kill(
  s: Server,
  base: Bytes,
  id: Bytes,
  holder: (Bytes | false)[],
  error: Bytes,
  policy: RetentionPolicy,
): void {
  const oldest = readDeaths(s, base, policy, 1);
  if (holder[JOB_LANE] !== false) readLanes(s, base, [holder[JOB_LANE]], 1);
  const names = readNames(s, base, id, holder[JOB_DEDUP], policy.deadCount === 0);
  const until = waitedUntil(s, holder[JOB_WAIT], policy.resultMs);
  const notice = noteEnd(s, base, id, holder[JOB_PARENT], "failed", error, policy.wakes, false);
  if (until > 0) notifyWaiters(s, base, id);
  if (policy.audience > 0) {
    emitFailed(s, base, id, holder, error);
    emitJobEvent(s, base, "dead", id, holder[JOB_DEDUP], ["error", error]);
  }
  endLease(s, base, id, holder);
  if (policy.deadCount !== 0) recordAttempt(s, jobKey(base, id), holder[JOB_OWNER], error);
  deadLetter(s, base, id, error, policy, until);
  notifyDead(s, base, notice, error);
  dropOldest(s, base, "dead", oldest);
  releaseNames(s, base, names);
}

/** Which failure the current attempt would be, counted from 1. */
export function failureNumber(s: Server, holder: (Bytes | false)[]): number {
  const expiredLeases = holder[JOB_STATE] === "active" ? 0 : 1;
  const crashes = Math.max(0, countOf(s, holder[JOB_STALLED]) - expiredLeases);
  return countOf(s, holder[JOB_TOKEN]) - crashes - countOf(s, holder[JOB_DEFERRED]);
}

/**
 * Fails an acknowledged attempt. The job is dead if it was cancelled or its failures (attempts minus crashes and
 * interruptions) reach `max`. Otherwise it is retried after `delay`. Returns `dead` or `scheduled`.
 */
export function fail(
  s: Server,
  base: Bytes,
  id: Bytes,
  holder: (Bytes | false)[],
  delay: number,
  max: number,
  error: Bytes,
  policy: RetentionPolicy,
): Bytes {
  const call = s.call;
  const row = jobKey(base, id);
  if (failureNumber(s, holder) >= max || holder[JOB_CANCEL] !== false) {
    kill(s, base, id, holder, error, policy);
    return "dead";
  }
  const due = dueIn(s, delay);
  if (policy.audience > 0) {
    emitFailed(s, base, id, holder, error);
    emitScheduled(s, base, id, holder, due);
  }
  leaveForSchedule(s, base, id, holder);
  call("HSET", row, "state", "scheduled", "last_error", error);
  recordAttempt(s, row, holder[JOB_OWNER], error);
  call("ZADD", scheduleKey(base), due, id);
  return "scheduled";
}
