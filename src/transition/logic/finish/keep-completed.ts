/**
 * Retains a run of completed jobs together, so that the sets are read and written once per run.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addAtScore, deleteKeys, removeMembers } from "../bulk.ts";
import { aliasesOf } from "../deduplication/dedup.ts";
import { deleteKept, deleteRows } from "../row.ts";
import { ALL, TRIM_MAX } from "./retention.ts";

/** Writes a job's final state. `worker` is empty for a job without history. */
export function markCompleted(s: Server, row: Bytes, worker: Bytes, result: Bytes | false): void {
  const call = s.call;
  const now = s.now();
  call("HDEL", row, "owner", "held", "reserved", "drained");
  if (worker === "") {
    call("HSET", row, "state", "completed", "finished_at", now);
    if (result !== false) call("HSET", row, "result", result);
  } else if (result === false) call("HSET", row, "state", "completed", "finished_at", now, "worker", worker);
  else call("HSET", row, "state", "completed", "finished_at", now, "worker", worker, "result", result);
}

/** Adds jobs to `completed`, and to `expiry` unless `keepMs` is 0. Returns how many are new in `completed`. */
export function listCompleted(s: Server, base: Bytes, ids: Bytes[], keepMs: number): number {
  if (keepMs > 0) addAtScore(s, `${base}expiry`, Math.min(s.now() + keepMs, ALL), ids);
  return addAtScore(s, `${base}completed`, s.now(), ids);
}

/**
 * Deletes jobs that may have an alias or parents.
 *
 * @cold
 */
function deleteLinked(s: Server, base: Bytes, ids: Bytes[]): void {
  const aliases = aliasesOf(s, base, ids);
  for (const id of ids) deleteKept(s, `${base}job:${id}`);
  deleteKeys(s, "DEL", aliases);
}

/** Evicts the `excess` oldest completed jobs, but at most nine more than the `added` acknowledgements of the run. */
export function evictCompleted(s: Server, base: Bytes, excess: number, added: number, hasExpiry: boolean): void {
  if (excess <= 0) return;
  const call = s.call;
  const key = `${base}completed`;
  const count = excess < added + TRIM_MAX ? excess : added + TRIM_MAX - 1;
  const ids = call("ZRANGE", key, 0, count - 1);
  const rows: Bytes[] = [""];
  let isLinked = false;
  for (let i = 0; i < count; i += 1) {
    rows[i] = `${base}job:${ids[i]}`;
    const fields = call("HMGET", rows[i], "dedup", "parent");
    if (fields[0] !== false || fields[1] !== false) isLinked = true;
  }
  if (isLinked) deleteLinked(s, base, ids);
  else deleteRows(s, rows, false);
  call("ZREMRANGEBYRANK", key, 0, count - 1);
  if (hasExpiry) removeMembers(s, `${base}expiry`, ids);
}
