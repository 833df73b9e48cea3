/**
 * The fast path of `PUT`: bare adds of one priority whose IDs and aliases are free. It gives up before its first write
 * if anything is unusual.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server, TransitionReply } from "../../server.ts";
import { changesKey, deduplicationKey, jobKey, listenersKey, metaKey } from "../../store/keys.ts";
import { areDistinct } from "../bulk.ts";
import { placeAll, sideOf } from "../claim/waiting.ts";
import { pushIfClaimable } from "../claim/wake.ts";
import { publishByRef, startBatch, wholeOr } from "./batch.ts";
import { storeNew } from "./put-job.ts";
import { BARE_ADD_WIDTH, isBareAdd } from "./step-syntax.ts";

/** As many as fit in one entry of the change log. */
const JOBS_MAX = 100;

/** @cold */
function publishAdded(s: Server, base: Bytes, now: Bytes, ids: Bytes[], changes: Bytes[]): void {
  const batch = startBatch(s, base, now);
  const stop = ids.length;
  for (let i = 0; i < stop; i += 1)
    publishByRef(s, batch, "added", ids[i], changes[i * 2], ["state", "pending", "name", changes[i * 2 + 1]]);
}

/** @cold */
function moveToBack(s: Server, base: Bytes, ids: Bytes[], level: Bytes): void {
  placeAll(s, base, ids, false, s.num(level), sideOf("fifo", true, false));
}

/** Adds the jobs in ID order, which is usually the order of arrival, and corrects it otherwise. */
function appendNew(s: Server, keys: Bytes[], ids: Bytes[], level: Bytes): void {
  const stop = ids.length;
  const members: Bytes[] = [level, ids[0]];
  for (let i = 1; i < stop; i += 1) {
    members[i * 2] = level;
    members[i * 2 + 1] = ids[i];
  }
  s.call("ZADD", keys[1], ...members);
  // Without priorities the jobs end the whole set, and a read by rank is cheaper than one by score.
  if (stop === 1 && level === "0" && s.call("ZRANGE", keys[1], "-1", "-1")[0] === ids[0]) return;
  const last = s.call("ZRANGE", keys[1], `(${level}.5`, level, "BYSCORE", "REV", "LIMIT", "0", stop);
  let at = 0;
  while (at < stop && last[at] === ids[stop - 1 - at]) at += 1;
  if (at < stop) moveToBack(s, keys[0], ids, level);
}

/** Positions in the fields that {@link plainPut} reads. */
const SERIAL = 0;
const CHANGES_LEFT = 1;
const ORDER = 2;
const PAUSED = 3;

/** Runs the groups at `from` and appends their replies. Returns where it stopped. */
export function plainPut(s: Server, keys: Bytes[], args: Bytes[], from: number, replies: TransitionReply[]): number {
  if (!isBareAdd(args, from)) return from;
  const call = s.call;
  const base = keys[0];
  const level = args[from + 8];
  const settings = call("HMGET", metaKey(base), "serial", "changes_left", "order", "paused");
  const serial = wholeOr(s, settings[SERIAL], 0);
  const ids: Bytes[] = [""];
  const free: Bytes[] = ["", ""];
  const changes: Bytes[] = ["", ""];
  let hasAliases = false;
  let count = 0;
  let at = from;
  while (count < JOBS_MAX && isBareAdd(args, at) && args[at + 8] === level) {
    let ref = args[at + 4];
    if (ref === "") ref = `%id:${s.text(serial + count + 1)}`;
    else hasAliases = true;
    ids[count] = args[at + 3];
    free[count * 2] = jobKey(base, args[at + 3]);
    free[count * 2 + 1] = deduplicationKey(base, ref);
    changes[count * 2] = ref;
    changes[count * 2 + 1] = args[at + 5];
    count += 1;
    at += BARE_ADD_WIDTH;
  }
  const left = wholeOr(s, settings[CHANGES_LEFT], 0) - count;
  if (left <= 0 || settings[ORDER] === false || !areDistinct(hasAliases ? free : ids)) return from;
  const hasAudience = call("EXISTS", listenersKey(base), ...free) > 0;
  if (hasAudience && call("EXISTS", ...free) > 0) return from;
  appendNew(s, keys, ids, level);
  for (let i = 0; i < count; i += 1) {
    storeNew(s, free[i * 2], free[i * 2 + 1], changes[i * 2], "", args, from + i * BARE_ADD_WIDTH + 2);
    replies[replies.length] = changes[i * 2];
  }
  call("HSET", metaKey(base), "serial", serial + count, "changes_left", left);
  call("XADD", changesKey(base), "*", "event", "enqueued", "from", "", ...changes);
  pushIfClaimable(s, base, settings[PAUSED] === false);
  if (hasAudience) publishAdded(s, base, args[0], ids, changes);
  return at;
}
