/**
 * Changes the ring without searching it, however many lanes it has.
 *
 * The ring stays the list that every release understands. Beyond its first 1000 entries, `gindex:places` mirrors it in
 * order, so a lane's rank there gives its index. The last lane then takes the place of one that is removed.
 *
 * Older scripts do not maintain the mirror. An index is therefore verified before use, and the ring is searched if it
 * is wrong. One full round corrects the mirror.
 *
 * The lane index starts with the mirror and holds every lane in it, so the first count has only the head to read.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { SPREAD_MAX } from "../bound.ts";
import { addMembers, removeMembers } from "../bulk.ts";
import { createIndexAfter, hasLaneIndex, indexLanes } from "./lane-index.ts";

/** The entries at the head of the ring, which are searched instead of mirrored. */
export const RING_HEAD = 1000;

/** Maximum outdated places deleted per call. It exceeds the lanes that one call can serve. */
const TRIM_MAX = 2000;

/** Returns the score for the next lane at the tail of a large ring. @cold */
function nextPlace(s: Server, base: Bytes): number {
  const last = s.call("ZRANGE", `${base}gindex:places`, "-1", "-1", "WITHSCORES");
  return last.length === 0 ? 0 : s.scaled(last[1], 1) + 1;
}

/** Creates the lane index, unless it exists, when the ring first reaches beyond its head. @cold */
function startIndex(s: Server, base: Bytes): void {
  if (s.call("EXISTS", `${base}gindex:depths`, `${base}gindex:names`) === 0) createIndexAfter(s, base, RING_HEAD);
}

/** Records that a lane is now last on a large ring. @cold */
function recordPlace(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZADD", `${base}gindex:places`, nextPlace(s, base), lane);
}

/** Records the lanes that have just joined a ring of `length` lanes, as far as they are beyond its head. @cold */
function recordPlaces(s: Server, base: Bytes, lanes: Bytes[], length: number): void {
  const stop = lanes.length;
  if (length - stop <= RING_HEAD) startIndex(s, base);
  const isIndexed = hasLaneIndex(s, base);
  const next = nextPlace(s, base);
  const places: (Bytes | number)[] = [];
  const unindexed: Bytes[] = [];
  for (let i = Math.max(0, stop + RING_HEAD - length); i < stop; i += 1) {
    places[places.length] = next + i;
    places[places.length] = lanes[i];
    if (isIndexed && s.call("ZSCORE", `${base}gindex:depths`, lanes[i]) === false) {
      unindexed[unindexed.length] = lanes[i];
    }
  }
  addMembers(s, `${base}gindex:places`, places);
  if (unindexed.length > 0) indexLanes(s, base, unindexed);
}

/** Forgets the lanes that have advanced into the head. Call after serving or removing lanes of a large ring. @cold */
export function trimPlaces(s: Server, base: Bytes): void {
  const places = `${base}gindex:places`;
  const excess = s.call("ZCARD", places) - Math.max(0, s.call("LLEN", `${base}ring`) - RING_HEAD);
  if (excess > 0) removeMembers(s, places, s.call("ZRANGE", places, 0, Math.min(excess, TRIM_MAX) - 1));
}

/** Appends a lane that is not on the ring. Returns the ring's length. */
export function joinRing(s: Server, base: Bytes, lane: Bytes): number {
  const length = s.call("RPUSH", `${base}ring`, lane);
  if (length > RING_HEAD) recordPlaces(s, base, [lane], length);
  return length;
}

/** Like {@link joinRing}, for a lane that the index already holds, if there is one. */
export function joinRingIndexed(s: Server, base: Bytes, lane: Bytes): void {
  const length = s.call("RPUSH", `${base}ring`, lane);
  if (length === RING_HEAD + 1) recordPlaces(s, base, [lane], length);
  else if (length > RING_HEAD) recordPlace(s, base, lane);
}

/** Appends one or more lanes that are not on the ring. Returns the ring's length. */
export function joinRingTogether(s: Server, base: Bytes, lanes: Bytes[]): number {
  const stop = lanes.length;
  let length = 0;
  if (stop <= SPREAD_MAX) length = s.call("RPUSH", `${base}ring`, ...lanes);
  else for (const lane of lanes) length = s.call("RPUSH", `${base}ring`, lane);
  if (length > RING_HEAD) recordPlaces(s, base, lanes, length);
  return length;
}

/** Moves `lane`, the first of the ring's `length` lanes, to the tail. The caller indexes it. */
export function rotateRing(s: Server, base: Bytes, lane: Bytes, length: number): void {
  const ring = `${base}ring`;
  s.call("LMOVE", ring, ring, "LEFT", "RIGHT");
  if (length > RING_HEAD) recordPlace(s, base, lane);
}

/** Whether the mirror covers a large ring. An entry that an older script appended shifts the first mirrored lane. */
export function isMirrored(s: Server, base: Bytes, length: number): boolean {
  const places = `${base}gindex:places`;
  const index = length - s.call("ZCARD", places);
  if (index < 0 || index > RING_HEAD) return false;
  return s.call("LRANGE", `${base}ring`, index, index)[0] === s.call("ZRANGE", places, 0, 0)[0];
}

/** Whether a cooldown or a suspended job may keep a lane off the ring. */
function isSetAside(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("ZSCORE", `${base}rest`, lane) !== false || s.call("ZSCORE", `${base}gheld`, lane) !== false;
}

/** The result of {@link headIndex} for a lane that is not on the ring, and for a wrong mirror. */
const ABSENT = -1;
const UNKNOWN = -2;

/** Returns the negative index that the mirror gives for a lane if the ring confirms it, otherwise 0. */
function mirroredIndex(s: Server, ring: Bytes, places: Bytes, lane: Bytes): number {
  const behind = s.call("ZREVRANK", places, lane);
  if (behind === false) return 0;
  // A reader's ACL does not allow `LINDEX`.
  const found = s.call("LRANGE", ring, -1 - behind, -1 - behind);
  return found.length > 0 && found[0] === lane ? -1 - behind : 0;
}

/** Returns the index of a lane that the mirror of a large ring does not locate. @cold */
function headIndex(s: Server, base: Bytes, lane: Bytes, length: number): number {
  if (!isMirrored(s, base, length)) return UNKNOWN;
  const early = s.call("LPOS", `${base}ring`, lane, "COUNT", 1, "MAXLEN", RING_HEAD);
  if (early.length > 0) return early[0];
  return s.call("ZSCORE", `${base}gindex:places`, lane) === false ? ABSENT : UNKNOWN;
}

/** Returns a lane's indexes on the ring, up to `most`. Only a search of a small ring finds a duplicate. @cold */
export function findOnRing(s: Server, base: Bytes, lane: Bytes, most: number): number[] {
  const ring = `${base}ring`;
  const length = s.call("LLEN", ring);
  if (length > RING_HEAD) {
    const fromTail = mirroredIndex(s, ring, `${base}gindex:places`, lane);
    const index = fromTail < 0 ? length + fromTail : headIndex(s, base, lane, length);
    if (index >= 0) return [index];
    if (index === ABSENT) return [];
  }
  return s.call("LPOS", ring, lane, "COUNT", most);
}

/** Removes a lane that the mirror locates, by moving the last lane to its place. Returns whether it did. @cold */
export function replaceWithLast(s: Server, base: Bytes, lane: Bytes): boolean {
  const call = s.call;
  const ring = `${base}ring`;
  const places = `${base}gindex:places`;
  const score = call("ZSCORE", places, lane);
  // The ACL rules of earlier releases do not allow `LSET`, nor the commands that are granted with it.
  if (score === false || !s.settable(ring)) return false;
  const index = mirroredIndex(s, ring, places, lane);
  if (index === 0) return false;
  // The pop needs no memory, so a full server accepts the writes after it.
  const last = call("RPOP", ring);
  call("ZREM", places, lane);
  if (last === false || index === -1) return true;
  call("LSET", ring, index + 1, last);
  call("ZADD", places, score, last);
  return true;
}

/**
 * Removes a lane from the ring. `isExpected` says whether the lane should be there; if so, a miss in the mirror is
 * confirmed by a search. `count` is that of `LREM`.
 *
 * @cold
 */
export function leaveRing(s: Server, base: Bytes, lane: Bytes, count: number, isExpected: boolean): void {
  const ring = `${base}ring`;
  const length = s.call("LLEN", ring);
  if (length <= RING_HEAD) {
    s.call("LREM", ring, count, lane);
    return;
  }
  if (replaceWithLast(s, base, lane)) return;
  const index = s.settable(ring) ? headIndex(s, base, lane, length) : UNKNOWN;
  if (index === ABSENT && (!isExpected || isSetAside(s, base, lane))) return;
  s.call("LREM", ring, index >= 0 ? 1 : count, lane);
  s.call("ZREM", `${base}gindex:places`, lane);
  trimPlaces(s, base);
}
