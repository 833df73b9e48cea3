/**
 * Deletes a job in any state, with its related keys and names. Saves its last fencing token, and notifies its parents
 * if it was unfinished.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  activeKey,
  awaitingKey,
  completedKey,
  deadKey,
  expiryKey,
  jobKey,
  pendingKey,
  scheduleKey,
  ttlKey,
} from "../../store/keys.ts";
import { endAbsence } from "../../store/lanes/away-jobs.ts";
import { leaveLane, readLanes, releaseLane } from "../../store/lanes/lane.ts";
import { endHold } from "../../store/lanes/lane-hold.ts";
import { readNames, releaseNames } from "../../store/name-release.ts";
import { notifyWaiters, waitedUntil } from "../finish/result.ts";
import { noteRemoval, notifyRemoved } from "../flow/notify-parents.ts";
import { deleteRow } from "../row.ts";
import { lastToken, rememberTokens } from "./tokens.ts";

/** Positions in the fields that {@link discard} reads. */
const WAIT = 0;
const ATTEMPTS = 1;
const STATE = 2;
const PARENT = 3;
const STEPS = 4;

/** Deletes a job and releases the parents that wait for it. */
export function erase(s: Server, base: Bytes, id: Bytes, group: Bytes | false, dedup: Bytes | false): void {
  discard(s, base, id, group, dedup, "");
}

/**
 * Removes an ID from all sets and its lane regardless of `state`, which also clears strays, then deletes the hash.
 * Unless it is empty, `failure` fails the parents that require the job.
 */
export function discard(
  s: Server,
  base: Bytes,
  id: Bytes,
  group: Bytes | false,
  dedup: Bytes | false,
  failure: Bytes,
): void {
  const call = s.call;
  call("ZCARD", activeKey(base));
  call("ZCARD", scheduleKey(base));
  call("ZCARD", deadKey(base));
  call("ZCARD", completedKey(base));
  call("ZCARD", expiryKey(base));
  call("ZCARD", ttlKey(base));
  if (group !== false) readLanes(s, base, [group], 1);
  const holds = group !== false && call("HEXISTS", jobKey(base, id), "held") === 1;
  const names = readNames(s, base, id, dedup, true);
  const fields = call("HMGET", jobKey(base, id), "wait", "attempts", "state", "parent", "steps");
  const token = lastToken(s, base, fields[ATTEMPTS]);
  const state = fields[STATE];
  const isAwaiting = state === "awaiting_children";
  if (isAwaiting) call("ZCARD", awaitingKey(base));
  if (state === "dead" || state === "completed") fields[PARENT] = false;
  const notice = noteRemoval(s, base, id, fields[PARENT], failure, false);
  if (waitedUntil(s, fields[WAIT], 0) > 0) notifyWaiters(s, base, id);
  call("ZREM", pendingKey(base), id);
  const wasActive = call("ZREM", activeKey(base), id);
  const wasScheduled = call("ZREM", scheduleKey(base), id);
  call("ZREM", deadKey(base), id);
  call("ZREM", completedKey(base), id);
  call("ZREM", expiryKey(base), id);
  call("ZREM", ttlKey(base), id);
  if (isAwaiting) call("ZREM", awaitingKey(base), id);
  if (group !== false) {
    leaveLane(s, base, group, id);
    if (wasScheduled === 1) endAbsence(s, base, id, group);
    if (wasActive === 1 || (wasScheduled === 1 && holds)) releaseLane(s, base, group);
    if (isAwaiting || fields[STEPS] !== false) endHold(s, base, id, group);
  }
  deleteRow(s, jobKey(base, id));
  rememberTokens(s, base, [id], [token]);
  notifyRemoved(s, base, notice);
  releaseNames(s, base, names);
}
