/**
 * Keeps the lane index current while it exists (docs/protocol/lanes.md). `GINDEX` creates it, and so does an add under
 * a backlog cap.
 *
 * An update copies the lane's real depth instead of applying a difference, so it also corrects whatever a client
 * without the index did to that lane. It uses only commands that the producer and worker ACL rules already allow.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";

/** An index that is no longer read expires after an hour, and writers stop paying for it. */
export const INDEX_TTL_MS = 3600000;

/** A backlog cap needs the index for good. The operator's ACL has no `PERSIST`, so this is a century. */
const CAPPED_TTL_MS = 3155760000000;

/** The digits of an ID, and where the leading seven are, which give its time to within 4 ms. */
const ID_DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
const ID_TIME_FROM = 3;
const ID_TIME_PAST = 10;

/** The time of the first ID, and the ratio 62^4 / 2^22 of ms to units of the seventh digit. */
const ID_EPOCH = 1704067200000;
const MS_PER_SPAN = 923521;
const UNITS_PER_SPAN = 262144;

/** Creates an empty index. The empty name keeps its key, and so its expiry, alive without lanes. @cold */
export function createIndex(s: Server, base: Bytes): void {
  s.call("ZADD", `${base}gindex:depths`, 0, "{total}");
  s.call("ZADD", `${base}gindex:names`, 0, "");
}

/** Postpones the expiry of an existing index. @cold */
export function renewIndex(s: Server, base: Bytes): void {
  const isCapped = s.holds(`${base}meta`) === "hash" && s.call("HEXISTS", `${base}meta`, "max_waiting") === 1;
  s.call("PEXPIRE", `${base}gindex:depths`, isCapped ? CAPPED_TTL_MS : INDEX_TTL_MS);
  s.call("PEXPIRE", `${base}gindex:names`, isCapped ? CAPPED_TTL_MS : INDEX_TTL_MS);
}

/** Returns the Unix time of an ID, in ms. @cold */
function timeOfId(s: Server, id: Bytes): number {
  let units = 0;
  for (let i = ID_TIME_FROM; i < ID_TIME_PAST; i += 1) units = units * 62 + ID_DIGITS.indexOf(s.char(id, i));
  // In two steps, so that no product exceeds 2^53.
  const spans = Math.floor(units / UNITS_PER_SPAN);
  return ID_EPOCH + spans * MS_PER_SPAN + Math.floor(((units - spans * UNITS_PER_SPAN) * MS_PER_SPAN) / UNITS_PER_SPAN);
}

/** Returns when a job's last delay or wait ended or will end; 0 if it had none. @cold */
export function storedReadyTime(s: Server, base: Bytes, id: Bytes): number {
  let latest = 0;
  for (const time of s.call("HMGET", `${base}job:${id}`, "ready_at", "due")) {
    if (time !== false && s.int(time, 0, NUMBER_MAX)) latest = Math.max(latest, s.num(time));
  }
  return latest;
}

/** Records since when a lane's next job has been ready, in an existing `gindex:ages`. @cold */
export function indexAge(s: Server, base: Bytes, group: Bytes): void {
  const head = s.call("ZRANGE", `${base}g:${group}:pending`, 0, 0);
  if (head.length === 0 || !s.branded(head[0])) {
    s.call("ZREM", `${base}gindex:ages`, group);
    return;
  }
  s.call("ZADD", `${base}gindex:ages`, Math.max(timeOfId(s, head[0]), storedReadyTime(s, base, head[0])), group);
}

/** Whether the queue has a lane index. Never raises, so it may follow a write. */
export function hasLaneIndex(s: Server, base: Bytes): boolean {
  return s.holds(`${base}gindex:depths`) === "zset" && s.holds(`${base}gindex:names`) === "zset";
}

/** Reads a lane's recorded depth, or a number of the index itself, such as `{total}`. A missing one is 0. */
export function indexValue(s: Server, base: Bytes, member: Bytes): number {
  const score = s.call("ZSCORE", `${base}gindex:depths`, member);
  return score !== false && s.int(score, 0, NUMBER_MAX) ? s.num(score) : 0;
}

/**
 * Records a lane's depth in an existing index. Returns whether it had changed.
 *
 * @cold
 */
export function indexLane(s: Server, base: Bytes, group: Bytes): boolean {
  const call = s.call;
  const depth = call("ZCARD", `${base}g:${group}:pending`);
  const recorded = indexValue(s, base, group);
  if (depth === recorded) return false;
  const depths = `${base}gindex:depths`;
  call("ZADD", depths, depth, group, indexValue(s, base, "{total}") + depth - recorded, "{total}");
  if (recorded === 0) call("ZADD", `${base}gindex:names`, 0, group);
  // A job that is added behind others does not change the lane's age.
  if ((recorded === 0 || depth < recorded) && s.holds(`${base}gindex:ages`) === "zset") indexAge(s, base, group);
  if (depth === 0) {
    call("ZREM", depths, group);
    call("ZREM", `${base}gindex:names`, group);
  }
  return true;
}

/**
 * Updates the index, if there is one. Call after adding jobs to a lane or removing them.
 *
 * @cold
 */
export function laneChanged(s: Server, base: Bytes, group: Bytes): void {
  if (hasLaneIndex(s, base)) indexLane(s, base, group);
}
