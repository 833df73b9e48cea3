/**
 * The shortcut of `ADMIT` for one new job that is ready at once, which needs none of the general path's planning.
 *
 * It gives up before its first write if the job's ID or one of its names is in use, if a backlog cap leaves no
 * room, or if the row has a letter that is not listed here.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { deduplicationKey, jobKey, metaKey, pendingKey, ttlKey, wakeKey } from "../../store/keys.ts";
import { dueIn } from "../bound.ts";
import { needsSignal } from "../claim/blocked.generated.ts";
import { isOpen } from "../claim/pause.ts";
import { placeInOrder } from "../claim/position.ts";
import { pushIfClaimable } from "../claim/wake.ts";
import { emitAdded } from "../enqueue/admit-event.ts";
import { hasTenancy, readBacklog, takeRoom } from "../enqueue/backlog.ts";
import { type Run, startRun } from "../enqueue/run.ts";
import { isJobId } from "../row.ts";
import { enterSingle, readLaneEntry } from "./lane-entry.ts";

/** The position of the row in the arguments. */
const ROW = 2;

/** Whether the shape has only these letters. The offsets of all its letters are 2, 3 and so on. */
function isSupported(run: Run): boolean {
  const count = run.shape.length;
  const offsets = run.name + run.priority + run.lane + run.opts + run.dedup + run.alias + run.expire;
  return offsets * 2 === count * (count + 3);
}

/** The key of the name at this offset of the row; empty if the row has none. */
function nameKey(base: Bytes, args: Bytes[], offset: number): Bytes {
  return offset > 0 ? deduplicationKey(base, args[ROW + offset]) : "";
}

/** Whether the job's hash or one of its names exists. An empty key stands for no name. */
function isTaken(s: Server, row: Bytes, dedupKey: Bytes, aliasKey: Bytes): boolean {
  if (dedupKey === "") return (aliasKey === "" ? s.call("EXISTS", row) : s.call("EXISTS", row, aliasKey)) > 0;
  return (aliasKey === "" ? s.call("EXISTS", row, dedupKey) : s.call("EXISTS", row, dedupKey, aliasKey)) > 0;
}

function priorityOf(s: Server, run: Run, args: Bytes[]): number {
  return run.priority > 0 ? s.num(args[ROW + run.priority]) : 0;
}

function addField(fields: (Bytes | number)[], name: Bytes, value: Bytes | number): void {
  fields[fields.length] = name;
  fields[fields.length] = value;
}

/** Writes the job's hash. The usual fields stay out of the list, because Lua copies a list each time it doubles. */
function writeHash(s: Server, row: Bytes, run: Run, args: Bytes[], expires: number): void {
  const call = s.call;
  const fields: (Bytes | number)[] = [];
  fields[0] = "payload";
  fields[1] = args[ROW + 1];
  if (run.lane > 0) addField(fields, "group", args[ROW + run.lane]);
  if (run.priority > 0 && args[ROW + run.priority] !== "0") addField(fields, "priority", args[ROW + run.priority]);
  if (run.isNamed) addField(fields, "dedup", run.dedup > 0 ? args[ROW + run.dedup] : "");
  if (run.alias > 0) addField(fields, "alias", args[ROW + run.alias]);
  if (expires > 0) addField(fields, "expires", expires);
  const name = run.name > 0 ? args[ROW + run.name] : "";
  const opts = run.opts > 0 ? args[ROW + run.opts] : "";
  if (name === "" || name === "default") {
    if (opts === "") call("HSET", row, "state", "pending", "attempts", "0", ...fields);
    else call("HSET", row, "state", "pending", "attempts", "0", "opts", opts, ...fields);
  } else if (opts === "") call("HSET", row, "state", "pending", "attempts", "0", "name", name, ...fields);
  else call("HSET", row, "state", "pending", "attempts", "0", "name", name, "opts", opts, ...fields);
}

/** Writes the job's hash and starts its TTL. */
function writeJob(s: Server, base: Bytes, row: Bytes, run: Run, args: Bytes[]): void {
  const expires = run.expire > 0 ? dueIn(s, s.num(args[ROW + run.expire])) : 0;
  writeHash(s, row, run, args, expires);
  if (expires > 0) s.call("ZADD", ttlKey(base), expires, args[ROW]);
}

/** Returns the queue's order, as `orderOf` does. */
function readOrder(s: Server, base: Bytes, hasSettings: boolean): Bytes {
  if (!hasSettings) return "";
  const order = s.call("HGET", metaKey(base), "order");
  return order === "fifo" || order === "lifo" ? order : "";
}

function wakeWorker(s: Server, base: Bytes, mayBeBlocked: boolean, hasSettings: boolean): void {
  const wake = wakeKey(base);
  if (mayBeBlocked) pushIfClaimable(s, base, isOpen(s, base));
  else if (hasSettings ? needsSignal(s, base, wake) : s.call("EXISTS", wake) === 0) s.call("LPUSH", wake, "1");
}

/**
 * Adds the one validated row in `args`. Returns `false` without any effect if it needs the general path.
 *
 * @cold
 */
export function admitSingle(
  s: Server,
  base: Bytes,
  args: Bytes[],
  hasSettings: boolean,
  hasAudience: boolean,
): boolean {
  const id = args[ROW];
  const row = jobKey(base, id);
  const run = startRun(s, args[0], [row]);
  if (!isSupported(run) || !isJobId(id)) return false;
  const dedupKey = nameKey(base, args, run.dedup);
  const aliasKey = nameKey(base, args, run.alias);
  const lane = run.lane > 0 ? args[ROW + run.lane] : false;
  const isTenanted = hasSettings && hasTenancy(s, base);
  const order = readOrder(s, base, hasSettings);
  const entry = lane === false ? false : readLaneEntry(s, base, lane, row, order, isTenanted);
  if ((entry === false || entry.hasOtherKeys || run.isNamed) && isTaken(s, row, dedupKey, aliasKey)) return false;
  if (isTenanted && takeRoom(s, readBacklog(s, base), lane) !== "") return false;
  const priority = priorityOf(s, run, args);
  if (run.expire > 0) s.call("ZCARD", ttlKey(base));

  if (hasAudience) emitAdded(s, base, run, args, ROW, id, "pending");
  if (entry === false) placeInOrder(s, pendingKey(base), order, id, priority);
  else enterSingle(s, base, entry, id, priority);
  writeJob(s, base, row, run, args);
  if (dedupKey !== "") s.call("SET", dedupKey, id);
  if (aliasKey !== "") s.call("SET", aliasKey, id);
  wakeWorker(s, base, entry !== false && entry.hasOtherKeys && !entry.opens, hasSettings);
  return true;
}
