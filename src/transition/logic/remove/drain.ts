/**
 * Deletes waiting jobs in batches, with their related keys and names.
 *
 * All hashes are read first, so `WRONGTYPE` leaves the batch intact. The caller updates the ring, since it knows the
 * lane's position.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { deleteKeys, removeMembers } from "../bulk.ts";
import { type Names, readNames, releaseNames } from "../deduplication/dedup.ts";
import { emitJobEvent } from "../event/event.ts";
import { notifyWaiters, waitedUntil } from "../finish/result.ts";
import { type Notice, noteEnd, notifyRemoved } from "../flow/notify-parents.ts";
import { REMOVED_ERROR } from "../flow/parent.ts";
import { startNotified } from "../flow/parent-links.ts";
import { gatherRow } from "../row.ts";
import { erase } from "./erase.ts";
import { lastToken, rememberTokens } from "./tokens.ts";

/** Emits the removal of a waiting job. */
function emitRemoved(s: Server, base: Bytes, id: Bytes, dedup: Bytes | false, state: Bytes): void {
  emitJobEvent(s, base, "removed", id, dedup, ["state", state]);
}

/** Removes up to `most` jobs from `pending` or a lane and returns the count. */
export function drainWaiting(s: Server, base: Bytes, set: Bytes, most: number, audience: number): number {
  if (most <= 0) return 0;
  const ids = s.call("ZRANGE", set, 0, most - 1);
  const doomed: Bytes[] = [];
  const held: Names[] = [];
  const waited: Bytes[] = [];
  const tokens: number[] = [];
  const notices: Notice[] = [];
  const notified = startNotified();
  for (const id of ids) {
    const row = `${base}job:${id}`;
    const fields = s.call("HMGET", row, "dedup", "wait", "attempts", "parent");
    tokens[tokens.length] = lastToken(s, base, fields[2]);
    const names = readNames(s, base, id, fields[0], true);
    if (waitedUntil(s, fields[1], 0) > 0) waited[waited.length] = id;
    const notice = noteEnd(s, base, id, fields[3], "removed", REMOVED_ERROR, true, notified);
    if (notice !== false) notices[notices.length] = notice;
    if (audience > 0) emitRemoved(s, base, id, fields[0], "pending");
    gatherRow(doomed, row);
    if (names !== false) held[held.length] = names;
  }
  const timed = s.call("ZCARD", `${base}ttl`);
  for (const id of waited) notifyWaiters(s, base, id);
  removeMembers(s, set, ids);
  if (timed > 0) removeMembers(s, `${base}ttl`, ids);
  deleteKeys(s, "DEL", doomed);
  rememberTokens(s, base, ids, tokens);
  for (const notice of notices) notifyRemoved(s, base, notice);
  for (const names of held) releaseNames(s, base, names);
  return ids.length;
}

/** Removes up to `most` jobs from the schedule, the next due first; returns the count. */
export function drainScheduled(s: Server, base: Bytes, schedule: Bytes, most: number, audience: number): number {
  if (most <= 0) return 0;
  const call = s.call;
  const ids = call("ZRANGE", schedule, 0, most - 1);
  for (const id of ids) {
    const fields = call("HMGET", `${base}job:${id}`, "group", "dedup");
    if (audience > 0) emitRemoved(s, base, id, fields[1], "scheduled");
    erase(s, base, id, fields[0], fields[1]);
  }
  return ids.length;
}
