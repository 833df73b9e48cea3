/**
 * The job hash and its related keys. They are deleted together, so that nothing leaks and a reused ID starts clean.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import {
  childrenKey,
  childStatesKey,
  dependenciesKey,
  failedKey,
  jobPartKey,
  lockKey,
  logsKey,
  parentsKey,
  processedKey,
  resultKey,
  sentKey,
  stepsKey,
  unsuccessfulKey,
} from "../store/keys.ts";

/** Keys per `DEL`: as many as fit the server's script argument cache. */
const KEYS_PER_DELETE = 28;

/** A job's related keys that never expire. */
export const SIDE_TYPES = [
  "logs",
  "lock",
  "dependencies",
  "processed",
  "failed",
  "unsuccessful",
  "children",
  "parents",
  "steps",
  "sent",
  "states",
];

/** The error for an ID from another namespace. */
export const NO_JOB_ID = "EMQKIND job id must be JOB-namespaced";

/** Whether an ID has the job prefix. The client validates the other eleven bytes. */
export function isJobId(id: Bytes): boolean {
  return id.slice(0, 3) === "JOB";
}

/** The score at which a job waits: its priority, 0 when it has none. */
export function scoreOf(s: Server, priority: Bytes | false): number {
  return priority === false ? 0 : s.num(priority);
}

/** The number in a counter field, 0 when it is absent. */
export function countOf(s: Server, field: Bytes | false): number {
  return field === false ? 0 : s.num(field);
}

/** Sets a counter field, or deletes it at 0. */
export function setCount(s: Server, row: Bytes, field: Bytes, count: number): void {
  if (count > 0) s.call("HSET", row, field, count);
  else s.call("HDEL", row, field);
}

/** Deletes a job's steps, messages and child index. Such a job has a child count, so other jobs need no call. */
function deleteRareKeys(s: Server, row: Bytes): void {
  s.call("DEL", stepsKey(row), sentKey(row), childStatesKey(row));
}

/** Deletes a job hash, `extra` and the keys of {@link SIDE_TYPES}. Every deletion runs this, so it builds no list. */
function deleteWith(s: Server, row: Bytes, extra: Bytes): void {
  const deleted = s.call(
    "DEL",
    row,
    extra,
    logsKey(row),
    lockKey(row),
    dependenciesKey(row),
    processedKey(row),
    failedKey(row),
    unsuccessfulKey(row),
    childrenKey(row),
    parentsKey(row),
  );
  if (deleted > 1) deleteRareKeys(s, row);
}

/** Deletes a job hash and all its related keys. */
export function deleteRow(s: Server, row: Bytes): void {
  deleteWith(s, row, resultKey(row));
}

/** Deletes a retained job and its related keys. A stored outcome is left to expire. */
export function deleteKept(s: Server, row: Bytes): void {
  deleteWith(s, row, row);
}

/**
 * Deletes all related keys of a group of jobs, at least one of which had extra keys.
 *
 * @cold
 */
function deleteRest(s: Server, rows: Bytes[], from: number, past: number, withOutcomes: boolean): void {
  for (let i = from; i < past; i += 1) {
    if (withOutcomes) deleteRow(s, rows[i]);
    else deleteKept(s, rows[i]);
    deleteRareKeys(s, rows[i]);
  }
}

/**
 * Deletes the hashes, logs, locks and child counts of jobs. Other related keys are deleted only if one of the last
 * three existed. Every parent has a child count, so ordinary jobs pay for three keys instead of nine.
 */
export function deleteRows(s: Server, rows: Bytes[], withOutcomes: boolean): void {
  const stop = rows.length;
  let toDelete: Bytes[] = ["", "", "", ""];
  let at = 0;
  for (let i = 0; i < stop; i += 1) {
    const row = rows[i];
    toDelete[at] = row;
    toDelete[at + 1] = logsKey(row);
    toDelete[at + 2] = lockKey(row);
    toDelete[at + 3] = dependenciesKey(row);
    at += 4;
    if (at === KEYS_PER_DELETE || i === stop - 1) {
      const jobs = at / 4;
      if (s.call("DEL", ...toDelete) !== jobs) deleteRest(s, rows, i + 1 - jobs, i + 1, withOutcomes);
      // Reuse the list when all its entries will be overwritten.
      if (i < stop - 1 && stop - 1 - i < KEYS_PER_DELETE / 4) toDelete = [];
      at = 0;
    }
  }
}

/** Appends a job hash and all its related keys to a deletion list. */
export function gatherRow(toDelete: Bytes[], row: Bytes): void {
  toDelete[toDelete.length] = row;
  toDelete[toDelete.length] = resultKey(row);
  for (const type of SIDE_TYPES) toDelete[toDelete.length] = jobPartKey(row, type);
}
