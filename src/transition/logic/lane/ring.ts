/**
 * Changes the ring, the list of lanes that wait for their turn.
 *
 * Removing a lane searches the list, so its length is bounded. Further lanes wait in the overflow (overflow.ts), and
 * whatever takes a lane off a full ring refills it from there. Older scripts and `GENQUEUE` append to the list
 * regardless, and claims shorten it again.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { laneDepthsKey, laneNamesKey, restKey, ringKey } from "../../store/keys.ts";
import { SPREAD_MAX } from "../bound.ts";
import { createIndexAfter } from "./lane-index.ts";
import {
  addToOverflow,
  FIRST_PLACE,
  leaveOverflow,
  NO_PLACE,
  nextPlace,
  overflowSize,
  takeFromOverflow,
} from "./overflow.ts";

/** The length of a full ring. */
export const RING_MAX = 1024;

/** Appends the lanes from index `from` to before `past` to the list. Returns its length. @cold */
function pushEach(s: Server, base: Bytes, lanes: Bytes[], from: number, past: number): number {
  const ring = ringKey(base);
  if (from === 0 && past === lanes.length && past <= SPREAD_MAX) return s.call("RPUSH", ring, ...lanes);
  let length = 0;
  for (let i = from; i < past; i += 1) length = s.call("RPUSH", ring, lanes[i]);
  return length;
}

/** Creates the lane index for a new overflow, unless it exists or a longer list needs a whole pass anyway. @cold */
function startIndex(s: Server, base: Bytes): void {
  if (s.call("EXISTS", laneDepthsKey(base), laneNamesKey(base)) > 0) return;
  if (s.call("LLEN", ringKey(base)) <= RING_MAX) createIndexAfter(s, base, RING_MAX);
}

/** Appends the lanes from index `from` on behind a full ring. @cold */
export function joinBehindRing(s: Server, base: Bytes, lanes: Bytes[], from: number): void {
  const place = nextPlace(s, base);
  if (place !== NO_PLACE) addToOverflow(s, base, lanes, from, place);
  // Protocol 3 consumers read only the list.
  else if (s.shared()) pushEach(s, base, lanes, from, lanes.length);
  else {
    startIndex(s, base);
    addToOverflow(s, base, lanes, from, FIRST_PLACE);
  }
}

/** Appends a lane that is not on a ring of `length` lanes. */
export function joinRingOf(s: Server, base: Bytes, lane: Bytes, length: number): void {
  if (length < RING_MAX) s.call("RPUSH", ringKey(base), lane);
  else joinBehindRing(s, base, [lane], 0);
}

/** Appends a lane that is not on the ring. */
export function joinRing(s: Server, base: Bytes, lane: Bytes): void {
  joinRingOf(s, base, lane, s.call("LLEN", ringKey(base)));
}

/** Appends one or more lanes that are not on a ring of `length` lanes. Returns its new length. */
export function joinRingTogether(s: Server, base: Bytes, lanes: Bytes[], length: number): number {
  const fitting = Math.min(lanes.length, Math.max(0, RING_MAX - length));
  const grown = fitting > 0 ? pushEach(s, base, lanes, 0, fitting) : length;
  if (fitting < lanes.length) joinBehindRing(s, base, lanes, fitting);
  return grown;
}

/** Moves `lane`, the first on the ring, behind all others. The caller refills a ring that `wasFull`. */
export function rotateRing(s: Server, base: Bytes, lane: Bytes, wasFull: boolean): void {
  const ring = ringKey(base);
  if (wasFull) {
    s.call("LPOP", ring);
    joinBehindRing(s, base, [lane], 0);
  } else s.call("LMOVE", ring, ring, "LEFT", "RIGHT");
}

/** Moves up to `most` lanes from the overflow to the ring, and returns how many. @cold */
export function refillRing(s: Server, base: Bytes, most: number): number {
  const lanes = takeFromOverflow(s, base, most);
  if (lanes.length > 0) pushEach(s, base, lanes, 0, lanes.length);
  return lanes.length;
}

/**
 * Refills a ring that had `before` lanes, and returns its length. A list that is still too long gets half of its lanes
 * replaced: it shrinks, and older producers that keep it long cannot starve the overflow. The clock rounds the half.
 *
 * @cold
 */
export function refillAfter(s: Server, base: Bytes, before: number): number {
  const length = s.call("LLEN", ringKey(base));
  const half = Math.floor((before - length + s.now()) / 2) - Math.floor(s.now() / 2);
  return length + refillRing(s, base, Math.max(RING_MAX - length, half));
}

/** Removes a lane from the ring or the overflow. `count` is that of `LREM`, so 0 also finds a duplicate. @cold */
export function leaveRing(s: Server, base: Bytes, lane: Bytes, count: number): void {
  const ring = ringKey(base);
  const length = s.call("LLEN", ring);
  if (length >= RING_MAX && leaveOverflow(s, base, lane) && count > 0) return;
  const removed = s.call("LREM", ring, count, lane);
  if (length === RING_MAX) refillRing(s, base, removed);
}

/** The ring followed by the overflow. */
export interface Rotation {
  readonly onRing: number;
  readonly size: number;
}

export function readRotation(s: Server, base: Bytes): Rotation {
  const onRing = s.call("LLEN", ringKey(base));
  return { onRing, size: onRing + overflowSize(s, base) };
}

/** Returns the lanes from index `from` to before `past`, which is at most the rotation's size. @cold */
export function readRotationRange(s: Server, base: Bytes, rotation: Rotation, from: number, past: number): Bytes[] {
  const onRing = rotation.onRing;
  const lanes: Bytes[] = [];
  if (from < Math.min(past, onRing)) {
    for (const lane of s.call("LRANGE", ringKey(base), from, past - 1)) lanes[lanes.length] = lane;
  }
  if (past > Math.max(from, onRing)) {
    const ranked = s.call("ZRANGE", restKey(base), Math.max(0, from - onRing), past - onRing - 1);
    for (const lane of ranked) lanes[lanes.length] = lane;
  }
  return lanes;
}
