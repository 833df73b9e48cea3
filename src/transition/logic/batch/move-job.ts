/** Moves a job from any state to any state but `active`. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { awaitingKey, expiryKey, jobKey, queueKey, resultKey, scheduleKey } from "../../store/keys.ts";
import { endAbsence } from "../../store/lanes/away-jobs.ts";
import { releaseLane } from "../../store/lanes/lane.ts";
import { NUMBER_MAX } from "../bound.ts";
import { promoteJob } from "../claim/promote-due.ts";
import { placeOne, readPlace, sideOf, stopWaiting } from "../claim/waiting.ts";
import { pushIfHead } from "../claim/wake.ts";
import { JOB_LANE, JOB_PRIORITY, JOB_STATE } from "../finish/job-fields.ts";
import { endLease, readHolder } from "../finish/settle.ts";
import { scoreOf } from "../row.ts";
import { type Batch, logChange, orEmpty, publishChange, readState, refOf, wholeOr } from "./batch.ts";

const DUE_MAX = 1000;

function leaveState(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[]): void {
  const call = s.call;
  const row = jobKey(base, id);
  const state = holder[JOB_STATE];
  const group = holder[JOB_LANE];
  if (state === "active") endLease(s, base, id, holder);
  else if (state === "pending") {
    stopWaiting(s, base, id, group);
    call("HDEL", row, "owner", "held");
  } else if (state === "completed" || state === "dead") {
    call("ZREM", expiryKey(base), id);
    call("ZREM", queueKey(base, orEmpty(state)), id);
    call("HDEL", row, "finished_at", "cancel", "failed_child");
    call("DEL", resultKey(row));
  } else {
    call("ZCARD", awaitingKey(base));
    call("ZREM", scheduleKey(base), id);
    call("ZREM", awaitingKey(base), id);
    if (group !== false) endAbsence(s, base, id, group);
    if (group !== false && call("HDEL", row, "held") === 1) releaseLane(s, base, group);
  }
}

/** Stores a finished job with the finish time `at`. */
export function fileFinished(s: Server, base: Bytes, id: Bytes, state: Bytes, at: number): void {
  s.call("HSET", jobKey(base, id), "state", state, "finished_at", at);
  s.call("ZADD", queueKey(base, state), at, id);
}

/** `target` is `back`, `front` or a state. `at` is the due time, or the time at which the job entered the state. */
export function moveJob(s: Server, batch: Batch, id: Bytes, target: Bytes, at: number): void {
  const base = batch.base;
  const row = jobKey(base, id);
  const holder = readHolder(s, row);
  const state = target === "back" || target === "front" ? "pending" : target;
  readState(s, base, state);
  readPlace(s, base, holder[JOB_LANE]);
  leaveState(s, base, id, holder);
  if (state === "completed" || state === "dead") {
    fileFinished(s, base, id, state, at);
    return;
  }
  s.call("HSET", row, "state", state);
  logChange(batch, state, refOf(s, base, id), orEmpty(holder[JOB_STATE]), s.text(at));
  if (state === "pending")
    placeOne(s, base, id, holder[JOB_LANE], scoreOf(s, holder[JOB_PRIORITY]), sideOf("fifo", true, target === "front"));
  else if (state === "scheduled") {
    s.call("ZADD", scheduleKey(base), at, id);
    publishChange(s, batch, "scheduled", id, ["dueAt", s.text(at)]);
    pushIfHead(s, base, id);
  } else s.call("ZADD", awaitingKey(base), at, id);
}

/** Makes a job ready, or schedules it if it has a `delay`. */
export function startOrDelay(s: Server, batch: Batch, id: Bytes, side: Bytes): void {
  const delay = wholeOr(s, s.call("HGET", jobKey(batch.base, id), "delay"), 0);
  moveJob(s, batch, id, delay > 0 ? "scheduled" : side, Math.min(batch.now + delay, NUMBER_MAX));
}

/** Positions in the fields that {@link promoteByCaller} reads. */
const STATE = 0;
const GROUP = 1;

/**
 * Promotes jobs that are due on the caller's clock.
 *
 * @cold
 */
export function promoteByCaller(s: Server, batch: Batch): void {
  const base = batch.base;
  const due = s.call("ZRANGEBYSCORE", scheduleKey(base), "-inf", batch.now, "LIMIT", 0, DUE_MAX);
  for (const id of due) {
    const fields = s.call("HMGET", jobKey(base, id), "state", "group", "priority", "owner");
    readPlace(s, base, fields[GROUP]);
    if (fields[STATE] === "awaiting_children") s.call("ZREM", awaitingKey(base), id);
    s.call("ZREM", scheduleKey(base), id);
    if (fields[STATE] === "scheduled" || fields[STATE] === "awaiting_children") {
      promoteJob(s, base, id, fields);
      s.call("HDEL", jobKey(base, id), "delay");
      logChange(batch, "pending", refOf(s, base, id), "scheduled", "");
    }
  }
}
