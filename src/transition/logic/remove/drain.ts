/**
 * Deletes waiting jobs in batches, with their related keys and names.
 *
 * All hashes are read first, so `WRONGTYPE` leaves the batch intact. The caller updates the ring, since it knows the
 * lane's position.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, scheduleKey, ttlKey } from "../../store/keys.ts";
import { type Names, readNames, releaseNames } from "../../store/name-release.ts";
import { NUMBER_MAX } from "../bound.ts";
import { deleteKeys, removeMembers } from "../bulk.ts";
import { emitJobEvent } from "../event/event.ts";
import { notifyWaiters, waitedUntil } from "../finish/result.ts";
import { type Notice, noteRemoval, notifyRemoved } from "../flow/notify-parents.ts";
import { startNotified } from "../flow/parent-links.ts";
import { gatherRow } from "../row.ts";
import { isSuspended } from "../steps/journal.ts";
import { discard } from "./erase.ts";
import { lastToken, rememberTokens } from "./tokens.ts";

/** Positions in the fields of a drained job. */
const DEDUP = 0;
const LANE = 1;
const WAIT = 2;
const ATTEMPTS = 3;
const PARENT = 4;

/** For a scheduled job, this field takes the place of `wait`. */
const STEPS = 2;

/** How a call drains. */
export interface Drain {
  readonly audience: number;
  /** The error for parents that require a drained job; empty to release them. */
  readonly failure: Bytes;
}

/** Emits the removal of a waiting job. */
function emitRemoved(s: Server, base: Bytes, id: Bytes, dedup: Bytes | false, state: Bytes): void {
  emitJobEvent(s, base, "removed", id, dedup, ["state", state]);
}

/** Removes up to `most` jobs from `pending` or a lane and returns the count. */
export function drainWaiting(s: Server, base: Bytes, set: Bytes, most: number, drain: Drain): number {
  if (most <= 0) return 0;
  const ids = s.call("ZRANGE", set, 0, most - 1);
  const toDelete: Bytes[] = [];
  const held: Names[] = [];
  const waited: Bytes[] = [];
  const tokens: number[] = [];
  const notices: Notice[] = [];
  const notified = startNotified();
  for (const id of ids) {
    const row = jobKey(base, id);
    const fields = s.call("HMGET", row, "dedup", "group", "wait", "attempts", "parent");
    tokens[tokens.length] = lastToken(s, base, fields[ATTEMPTS]);
    const names = readNames(s, base, id, fields[DEDUP], true);
    if (waitedUntil(s, fields[WAIT], 0) > 0) waited[waited.length] = id;
    const notice = noteRemoval(s, base, id, fields[PARENT], drain.failure, notified);
    if (notice !== false) notices[notices.length] = notice;
    if (drain.audience > 0) emitRemoved(s, base, id, fields[DEDUP], "pending");
    gatherRow(toDelete, row);
    if (names !== false) held[held.length] = names;
  }
  const timed = s.call("ZCARD", ttlKey(base));
  for (const id of waited) notifyWaiters(s, base, id);
  removeMembers(s, set, ids);
  if (timed > 0) removeMembers(s, ttlKey(base), ids);
  deleteKeys(s, "DEL", toDelete);
  rememberTokens(s, base, ids, tokens);
  for (const notice of notices) notifyRemoved(s, base, notice);
  for (const names of held) releaseNames(s, base, names);
  return ids.length;
}

/**
 * Examines up to `most` jobs of the schedule, the next due first, and returns how many it removed. With a rank `from`
 * other than -1, it starts there and keeps the jobs that are suspended at a step.
 */
export function drainScheduled(s: Server, base: Bytes, from: number, most: number, drain: Drain): number {
  if (most <= 0) return 0;
  const call = s.call;
  const first = Math.max(0, from);
  let removed = 0;
  for (const id of call("ZRANGE", scheduleKey(base), first, Math.min(first + most - 1, NUMBER_MAX))) {
    const fields = call("HMGET", jobKey(base, id), "dedup", "group", "steps", "attempts");
    if (from < 0 || !isSuspended(fields[STEPS], fields[ATTEMPTS])) {
      if (drain.audience > 0) emitRemoved(s, base, id, fields[DEDUP], "scheduled");
      discard(s, base, id, fields[LANE], fields[DEDUP], drain.failure);
      removed += 1;
    }
  }
  return removed;
}
