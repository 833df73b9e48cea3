/**
 * The history index: the completed jobs that nothing else keeps, scored by their finish time.
 *
 * A count of history jobs trims only the jobs that are listed here. Other commands do not maintain the index, so an
 * entry counts only while its job is in `completed` with the same time. A stale entry just takes up a place until it is
 * trimmed.
 *
 * The index has no expiry. With one, a `volatile-*` policy would evict it just when workers need it to free memory.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addMembers, removeMembers } from "../bulk.ts";
import { aliasesOf } from "../jobs/name-release.ts";
import { completedKey, historyIndexKey } from "../keys.ts";
import { countFinished, dropOldest, type Leavers, TRIM_MAX, typeCheckExpiry } from "./finished.ts";

/** The oldest entries of the index, which are over its count. */
export interface HistoryExcess {
  readonly entries: Bytes[];
  /** Those whose jobs are still history. */
  readonly ids: Bytes[];
}

/** The most entries that {@link dropIndexExpiry} rewrites. */
const REWRITTEN_MAX = 10000;

/** The longest time to which an expiry is extended: ten years. */
const EXPIRY_MS_MAX = 315360000000;

/** Finds the entries that exceed `count` after one more is added. Call it before the first write. @cold */
export function findHistoryExcess(s: Server, base: Bytes, count: number): HistoryExcess {
  const key = historyIndexKey(base);
  const excess = Math.min(s.call("ZCARD", key) + 1 - count, TRIM_MAX);
  const entries: Bytes[] = excess > 0 ? s.call("ZRANGE", key, 0, excess - 1) : [];
  return { entries, ids: historyAmong(s, base, entries) };
}

/** Returns the jobs that are still history. */
function historyAmong(s: Server, base: Bytes, entries: Bytes[]): Bytes[] {
  const ids: Bytes[] = [];
  for (const id of entries) {
    const listedAt = s.call("ZSCORE", historyIndexKey(base), id);
    if (listedAt !== false && s.call("ZSCORE", completedKey(base), id) === listedAt) ids[ids.length] = id;
  }
  return ids;
}

/** Drops entries, and deletes the jobs of those that are not stale. Returns how many jobs it has deleted. */
export function dropHistory(s: Server, base: Bytes, entries: Bytes[]): number {
  const ids = historyAmong(s, base, entries);
  const leavers: Leavers = { ids, aliases: aliasesOf(s, base, ids) };
  const before = countFinished(s, base, "completed");
  typeCheckExpiry(s, base);
  removeMembers(s, historyIndexKey(base), entries);
  dropOldest(s, base, "completed", leavers);
  return before - countFinished(s, base, "completed");
}

/** Lists a job that has just completed and is kept for `ms`, or 0 for no limit, in place of the excess. @cold */
export function addToHistory(s: Server, base: Bytes, id: Bytes, ms: number, excess: HistoryExcess): void {
  const key = historyIndexKey(base);
  if (excess.entries.length > 0) removeMembers(s, key, excess.entries);
  s.call("ZADD", key, s.now(), id);
  // Release 0.7.0 sets an expiry, and sets it again at each of its completions, so rewriting the index here would be
  // too costly during a rolling deploy. Until a worker drops that expiry, the index must still outlast its jobs.
  const leftMs = s.call("PTTL", key);
  const neededMs = ms === 0 ? EXPIRY_MS_MAX : Math.min(ms, EXPIRY_MS_MAX);
  if (leftMs >= 0 && leftMs < neededMs) s.call("PEXPIRE", key, neededMs);
}

/**
 * Drops the expiry that release 0.7.0 has given the index. The released ACL rules have no `PERSIST`, so this empties
 * the set, which deletes the key, and fills it again. The first write frees memory, so a full server allows it.
 *
 * @cold
 */
export function dropIndexExpiry(s: Server, base: Bytes): void {
  const key = historyIndexKey(base);
  if (s.call("PTTL", key) < 0 || s.call("ZCARD", key) > REWRITTEN_MAX) return;
  const listed = s.call("ZRANGE", key, 0, -1, "WITHSCORES");
  const entries: Bytes[] = [];
  for (let at = 0; at < listed.length; at += 2) {
    entries[at] = listed[at + 1];
    entries[at + 1] = listed[at];
  }
  s.call("ZREMRANGEBYRANK", key, 0, -1);
  addMembers(s, key, entries);
}
