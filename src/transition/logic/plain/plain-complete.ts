/**
 * Completes plain jobs on the fast path of `TURN`, whose keys and arguments these functions take.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { areDistinct } from "../bulk.ts";
import { emitCompleted, NO_AUDIENCE } from "../event/event.ts";
import { readTally, tally } from "../finish/counters.ts";
import { evictCompleted, listCompleted, markCompleted } from "../finish/keep-completed.ts";
import { deleteRows } from "../row.ts";

/**
 * Reads the jobs whose tokens are `width` arguments apart from position `at`. Returns the workers to record if
 * the jobs are kept, or `false` unless each job is active under its token and nothing else depends on it.
 */
function readWorkers(
  s: Server,
  rows: Bytes[],
  args: Bytes[],
  at: number,
  width: number,
  keeps: boolean,
): Bytes[] | false {
  const call = s.call;
  const workers: Bytes[] = [""];
  const stop = rows.length;
  for (let i = 0; i < stop; i += 1) {
    const token = args[at + i * width];
    const fields = keeps
      ? call("HMGET", rows[i], "attempts", "state", "group", "dedup", "wait", "parent", "owner", "started_at")
      : call("HMGET", rows[i], "attempts", "state", "group", "dedup", "wait", "parent");
    if (fields[0] !== token || token === "0" || fields[1] !== "active") return false;
    if (fields[2] !== false || fields[3] !== false || fields[4] !== false || fields[5] !== false) return false;
    if (keeps) workers[i] = fields[6] === false || fields[7] === false ? "" : fields[6];
  }
  return workers;
}

/** Completes the run from position `first` to `past`. Returns `false` without any effect unless all jobs are plain. */
export function completePlain(
  s: Server,
  keys: Bytes[],
  args: Bytes[],
  first: number,
  past: number,
  audience: number,
): boolean {
  const call = s.call;
  const base = keys[4];
  const width = args[first - 2] === "r" ? 3 : 2;
  const count = (past - first) / width;
  const keeps = args[3] === "t" && args[5] !== "" && args[5] !== "0";
  const ids: Bytes[] = [""];
  const rows: Bytes[] = [""];
  for (let i = 0; i < count; i += 1) {
    const id = args[first + i * width];
    ids[i] = id;
    rows[i] = `${base}job:${id}`;
  }
  const workers = readWorkers(s, rows, args, first + 1, width, keeps);
  if (workers === false || !areDistinct(ids)) return false;
  readTally(s, base, "completed");
  const size = keeps ? call("ZCARD", `${base}completed`) : 0;
  const keepMs = keeps && args[6] !== "0" ? s.num(args[6]) : 0;
  const hasExpiry = keeps && call("ZCARD", `${base}expiry`) + keepMs > 0;
  if (audience !== NO_AUDIENCE) {
    for (let at = first; at < past; at += width) {
      emitCompleted(s, base, audience, args[at], args[at + 1], false, width > 2 ? args[at + 2] : false);
    }
  }
  call("ZREM", keys[1], ...ids);
  if (!keeps) {
    deleteRows(s, rows, true);
    tally(s, base, "completed", count);
    return true;
  }
  for (let i = 0; i < count; i += 1) markCompleted(s, rows[i], workers[i], width > 2 ? args[first + i * 3 + 2] : false);
  const added = listCompleted(s, base, ids, keepMs);
  tally(s, base, "completed", count);
  evictCompleted(s, base, size + added - s.num(args[5]), count, hasExpiry);
  return true;
}
