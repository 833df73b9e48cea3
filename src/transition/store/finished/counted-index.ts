/**
 * The jobs that ended under a count while its trim was still passing older, spared jobs. A trim finds them here,
 * however many spared jobs lie in between.
 *
 * An entry is a job's finish time, a colon and its ID, scored by the count. It is only a hint, checked at each use.
 * Nothing else maintains the index, so the last entries of a count remain, up to about that many.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addAtScore, removeMembers } from "../bulk.ts";
import { countedIndexKey, queueKey } from "../keys.ts";

/** A damaged index must stop no job from ending. */
export function canIndexCounted(s: Server, base: Bytes, state: Bytes): boolean {
  const type = s.holds(countedIndexKey(base, state));
  return type === "zset" || type === "none";
}

/** Returns when a job finished, or -1 if it is not in this state. */
function finishTime(s: Server, base: Bytes, state: Bytes, id: Bytes): number {
  const score = s.call("ZSCORE", queueKey(base, state), id);
  return score === false ? -1 : s.scaled(score, 1);
}

/** Adds those of the jobs that are retained. */
export function indexCounted(s: Server, base: Bytes, state: Bytes, count: number, ids: Bytes[]): void {
  const entries: Bytes[] = [];
  for (const id of ids) {
    const time = finishTime(s, base, state, id);
    if (time >= 0) entries.push(`${s.text(time)}:${id}`);
  }
  addAtScore(s, countedIndexKey(base, state), count, entries);
}

/** Lists up to `most` of a count's entries, oldest first, that exceed it once `added` more have joined them. */
export function listCounted(s: Server, base: Bytes, state: Bytes, count: number, added: number, most: number): Bytes[] {
  const key = countedIndexKey(base, state);
  const excess = Math.min(s.call("ZCOUNT", key, count, count) + added - count, most);
  if (excess <= 0) return [];
  return s.call("ZRANGEBYSCORE", key, count, count, "LIMIT", 0, excess);
}

export function idOfEntry(s: Server, entry: Bytes): Bytes {
  return s.between(entry, entry.indexOf(":") + 1, entry.length);
}

/** Returns when an entry's job finished, or -1 if it has left its state since. */
export function finishTimeOf(s: Server, base: Bytes, state: Bytes, entry: Bytes): number {
  const id = idOfEntry(s, entry);
  const time = finishTime(s, base, state, id);
  return time >= 0 && entry === `${s.text(time)}:${id}` ? time : -1;
}

export function unindexCounted(s: Server, base: Bytes, state: Bytes, entries: Bytes[]): void {
  removeMembers(s, countedIndexKey(base, state), entries);
}
