/**
 * Promotes due jobs from the schedule.
 *
 * Moves only `scheduled` jobs and parents that timed out waiting for children. Stale members are dropped without
 * creating a hash or counting towards the limit. Each pass reads all hashes before writing.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { awaitingKey, jobKey, pendingKey } from "../../store/keys.ts";
import { readLanes, releaseLane } from "../../store/lanes/lane.ts";
import { resumeHolder } from "../../store/lanes/lane-hold.ts";
import { removeMembers } from "../bulk.ts";
import { placeAtLaneFront, placeDue } from "./waiting.ts";

/** A promotion's result and the budget it used. */
export interface Promoted {
  moved: number;
  scans: number;
  /** Whether a promoted job is in a lane. */
  hasLanes: boolean;
}

/** Positions in the fields that {@link readDue} reads. */
const STATE = 0;
const GROUP = 1;
const PRIORITY = 2;
const OWNER = 3;

/** Reads due jobs and type-checks their destination keys. */
function readDue(s: Server, base: Bytes, due: Bytes[]): (Bytes | false)[][] {
  const rows: (Bytes | false)[][] = [];
  const groups: Bytes[] = [];
  for (const id of due) {
    const fields = s.call("HMGET", jobKey(base, id), "state", "group", "priority", "owner");
    const group = fields[GROUP];
    if (group !== false) groups[groups.length] = group;
    if (fields[STATE] === "awaiting_children") s.call("ZCARD", awaitingKey(base));
    rows[rows.length] = fields;
  }
  s.call("ZCARD", pendingKey(base));
  readLanes(s, base, groups, 1);
  return rows;
}

/**
 * Releases a parent that timed out waiting for children.
 *
 * @cold
 */
function endWait(s: Server, base: Bytes, id: Bytes): void {
  s.call("ZREM", awaitingKey(base), id);
}

/** Positions in the fields that decide a job's place in its lane. */
const HELD = 0;
const DUE = 1;
const STEPS = 2;

/** Promotes a job into its lane. A job that was blocking the lane goes to the front. */
function enterAgain(s: Server, base: Bytes, id: Bytes, group: Bytes, priority: Bytes | false): void {
  const call = s.call;
  const row = jobKey(base, id);
  const order = call("HMGET", row, "held", "due", "steps");
  if (order[DUE] !== false) call("HDEL", row, "due");
  if (order[HELD] === false) {
    if (order[STEPS] === false || !resumeHolder(s, base, id, group)) placeDue(s, base, id, group, priority);
    return;
  }
  placeAtLaneFront(s, base, id, group);
  releaseLane(s, base, group);
}

/** Promotes a job. Clears any `owner` left by another implementation, which would validate an old token. */
export function promoteJob(s: Server, base: Bytes, id: Bytes, fields: (Bytes | false)[]): void {
  const row = jobKey(base, id);
  s.call("HSET", row, "state", "pending", "ready_at", s.now());
  if (fields[OWNER] !== false) s.call("HDEL", row, "owner");
  const group = fields[GROUP];
  if (group === false) placeDue(s, base, id, group, fields[PRIORITY]);
  else if (fields[STATE] !== "awaiting_children" || !resumeHolder(s, base, id, group)) {
    enterAgain(s, base, id, group, fields[PRIORITY]);
  }
}

/** Promotes up to `batch` due jobs, examining at most `most` members. */
export function promoteDue(s: Server, schedule: Bytes, base: Bytes, batch: number, most: number): Promoted {
  const now = s.now();
  const promoted: Promoted = { moved: 0, scans: 0, hasLanes: false };
  while (promoted.moved < batch && promoted.scans < most) {
    const room = Math.min(batch - promoted.moved, most - promoted.scans);
    const due = s.call("ZRANGEBYSCORE", schedule, "-inf", now, "LIMIT", 0, room);
    const stop = due.length;
    if (stop === 0) return promoted;
    const rows = readDue(s, base, due);
    removeMembers(s, schedule, due);
    for (let i = 0; i < stop; i += 1) {
      const isParent = rows[i][STATE] === "awaiting_children";
      if (isParent) endWait(s, base, due[i]);
      if (isParent || rows[i][STATE] === "scheduled") {
        promoteJob(s, base, due[i], rows[i]);
        promoted.moved += 1;
        if (rows[i][GROUP] !== false) promoted.hasLanes = true;
      }
    }
    promoted.scans += stop;
    if (stop < room) return promoted;
  }
  return promoted;
}
