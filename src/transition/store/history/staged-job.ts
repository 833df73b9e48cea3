/**
 * The keys of a past job on their way back to the server. They arrive in slices, so that no call is slow, and expire
 * unless they become the job's keys, so that a client that dies leaves nothing.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { addMembers, chunksOf, writePairs } from "../bulk.ts";
import { jobPartKey, SNAPSHOT_PARTS, stageKey, typeOfPart } from "../keys.ts";

/** Longer than a restore may take. */
const STAGED_MS = 60000;

function partKey(hash: Bytes, part: Bytes): Bytes {
  return part === "" ? hash : jobPartKey(hash, part);
}

/** Whether the items make whole entries of a part. */
export function areWholeItems(s: Server, part: Bytes, items: Bytes[]): boolean {
  const type = typeOfPart(part);
  const stop = items.length;
  if (type === "string") return stop === 1;
  if (stop === 0 || (type !== "list" && Math.floor(stop / 2) * 2 !== stop)) return false;
  if (type === "zset") for (let i = 0; i < stop; i += 2) if (!s.int(items[i], 0 - NUMBER_MAX, NUMBER_MAX)) return false;
  return true;
}

/** Identifies a staged job to this file and to `readFields`, as its hash's key identifies a job. */
export function stagedJob(base: Bytes, stage: Bytes): Bytes {
  return stageKey(base, stage);
}

/** Appends to a staged key: fields and values, scores and members, lines, or one string. */
export function stageItems(s: Server, stage: Bytes, part: Bytes, items: Bytes[]): void {
  const key = partKey(stage, part);
  const type = typeOfPart(part);
  if (type === "hash") writePairs(s, key, items);
  else if (type === "zset") addMembers(s, key, items);
  else if (type === "string") s.call("SET", key, items[0]);
  else for (const lines of chunksOf(items)) s.call("RPUSH", key, ...lines);
  s.call("PEXPIRE", key, STAGED_MS);
}

/** Counts the staged fields, members, lines and strings. */
export function countStaged(s: Server, stage: Bytes): number {
  let count = s.call("HLEN", stage);
  for (const part of SNAPSHOT_PARTS) {
    const key = jobPartKey(stage, part);
    const type = typeOfPart(part);
    if (type === "hash") count += s.call("HLEN", key);
    else if (type === "zset") count += s.call("ZCARD", key);
    else if (type === "list") count += s.call("LLEN", key);
    else count += s.call("EXISTS", key);
  }
  return count;
}

/** Makes the staged keys those of a job that does not exist. */
export function adoptStaged(s: Server, stage: Bytes, row: Bytes): void {
  s.call("PERSIST", stage);
  s.call("RENAME", stage, row);
  for (const part of SNAPSHOT_PARTS) {
    if (s.call("PERSIST", jobPartKey(stage, part)) === 1)
      s.call("RENAME", jobPartKey(stage, part), jobPartKey(row, part));
    else s.call("DEL", jobPartKey(row, part));
  }
}
