/**
 * Stores the default concurrency limit for a lane while, and only while, the lane is full.
 *
 * A full lane is off the ring. Scripts of every release look for such a lane in `glimit`, and put it back when a job
 * ends. The claim that fills a lane therefore copies the default there, and records the copy in `ginherited`.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** @cold */
export function inheritLimit(s: Server, base: Bytes, lane: Bytes, limit: number, hasWritten: boolean): void {
  // A full server accepts the copies only after a write that needs no memory.
  if (!hasWritten) s.call("HDEL", `${base}ginherited`, lane);
  s.call("HSET", `${base}ginherited`, lane, limit);
  s.call("HSET", `${base}glimit`, lane, limit);
}

/** Deletes the limits of these lanes that are copies. An older client may have replaced one with a setting. @cold */
export function dropInheritedLimits(s: Server, base: Bytes, lanes: Bytes[]): void {
  const copies = s.call("HMGET", `${base}ginherited`, ...lanes);
  const marked: Bytes[] = [];
  const copied: Bytes[] = [];
  const stop = lanes.length;
  for (let i = 0; i < stop; i += 1) if (copies[i] !== false) marked[marked.length] = lanes[i];
  if (marked.length === 0) return;
  const limits = s.call("HMGET", `${base}glimit`, ...lanes);
  for (let i = 0; i < stop; i += 1)
    if (copies[i] !== false && copies[i] === limits[i]) copied[copied.length] = lanes[i];
  s.call("HDEL", `${base}ginherited`, ...marked);
  if (copied.length > 0) s.call("HDEL", `${base}glimit`, ...copied);
}

/** Deletes one lane's limit if it is a copy. @cold */
export function dropInheritedLimit(s: Server, base: Bytes, lane: Bytes): void {
  if (s.call("HEXISTS", `${base}ginherited`, lane) === 1) dropInheritedLimits(s, base, [lane]);
}
