/**
 * The index of jobs without tags, in which an action by tag looks for those whose data implies the tag.
 *
 * A client creates it, and then adds keep it up. Its entries are those of an empty tag, `\0<id>`. Other members are the
 * client's notes. It is apart from the tag index so that `TPRUNE` can sample it, however many tagged jobs there are.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addAtScore, removeMembers } from "../bulk.ts";
import { jobKey, untaggedIndexKey } from "../keys.ts";
import { readFields } from "./job.ts";
import { sampleEntries } from "./tags.ts";

/** Results of {@link probeNewJob}. */
export const FREE_WITH_INDEX = 1;
export const JOB_EXISTS = 2;

/** Returns at least {@link JOB_EXISTS} if the job exists, and otherwise {@link FREE_WITH_INDEX} if the index does. */
export function probeNewJob(s: Server, base: Bytes, row: Bytes): number {
  return s.call("EXISTS", row, row, untaggedIndexKey(base));
}

/** Adds the index to the keys that must not exist, for a shortcut that does not keep it up. */
export function gatherUntaggedIndex(keys: Bytes[], base: Bytes): void {
  keys.push(untaggedIndexKey(base));
}

/** Lists jobs if the index exists. Never raises, so it may follow other writes. @cold */
export function indexUntagged(s: Server, base: Bytes, ids: Bytes[]): void {
  if (ids.length === 0 || s.holds(untaggedIndexKey(base)) !== "zset") return;
  const entries: Bytes[] = [];
  for (const id of ids) entries.push(`\0${id}`);
  addAtScore(s, untaggedIndexKey(base), 0, entries);
}

export function sampleUntagged(s: Server, base: Bytes, length: number): Bytes[] {
  return sampleEntries(s, untaggedIndexKey(base), length);
}

/** Drops those of the entries whose job is gone or has tags, and returns their number. */
export function dropStaleUntagged(s: Server, base: Bytes, entries: Bytes[]): number {
  const stale: Bytes[] = [];
  for (const entry of entries) {
    const id = s.between(entry, 1, entry.length);
    if (s.char(entry, 0) === "\0" && s.branded(id)) {
      const [state, tags] = readFields(s, jobKey(base, id), ["state", "tags"]);
      if (state === false || tags !== false) stale.push(entry);
    }
  }
  removeMembers(s, untaggedIndexKey(base), stale);
  return stale.length;
}
