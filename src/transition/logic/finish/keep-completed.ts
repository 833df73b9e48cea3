/**
 * Retains a run of completed jobs together, so that the sets are read and written once per run.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { completedKey, deduplicationKey, expiryKey, jobKey, parentsKey } from "../../store/keys.ts";
import { addAtScore, deleteKeys, removeMembers } from "../bulk.ts";
import { deleteRows } from "../row.ts";
import { ALL, TRIM_MAX } from "./retention.ts";

/** Positions in the fields of an evicted job. */
const EVICTED_ALIAS = 0;
const EVICTED_PARENT = 1;

/** Writes a job's final state. `worker` is empty for a job without history. @cold */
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

/** Adds jobs to `completed`, and to `expiry` unless `keepMs` is 0. Returns how many are new. @cold */
export function listCompleted(s: Server, base: Bytes, ids: Bytes[], keepMs: number): number {
  if (keepMs > 0) addAtScore(s, expiryKey(base), Math.min(s.now() + keepMs, ALL), ids);
  return addAtScore(s, completedKey(base), s.now(), ids);
}

/** Evicts the `excess` oldest completed jobs, but at most nine more than the `added` ones. @cold */
export function evictCompleted(s: Server, base: Bytes, excess: number, added: number, hasExpiry: boolean): void {
  const call = s.call;
  const key = completedKey(base);
  const count = excess < added + TRIM_MAX ? excess : added + TRIM_MAX - 1;
  const ids = call("ZRANGE", key, 0, count - 1);
  const rows: Bytes[] = [];
  const others: Bytes[] = [];
  for (let i = 0; i < count; i += 1) {
    rows[i] = jobKey(base, ids[i]);
    const fields = call("HMGET", rows[i], "alias", "parent");
    const alias = fields[EVICTED_ALIAS] === false ? "" : deduplicationKey(base, fields[EVICTED_ALIAS]);
    if (alias !== "" && call("GET", alias) === ids[i]) others[others.length] = alias;
    if (fields[EVICTED_PARENT] !== false) others[others.length] = parentsKey(rows[i]);
  }
  deleteRows(s, rows, false);
  if (others.length > 0) deleteKeys(s, "DEL", others);
  call("ZREMRANGEBYRANK", key, 0, count - 1);
  if (hasExpiry) removeMembers(s, expiryKey(base), ids);
}
