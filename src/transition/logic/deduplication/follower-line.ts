/**
 * Walks the line of followers behind a job. Each job's field `next` names its follower, whose `follows` points back.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { PARKED_AT } from "../../../protocol/shared-values.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { isCancelled } from "../../store/jobs/causes.ts";
import { readFields } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { readDueTime } from "../../store/states/schedule.ts";

/** Maximum followers that one retry or add passes to find its place. */
const CHAIN_MAX = 1000;

/** The fields of a holder or a follower, as {@link readRow} returns them. */
export const ROW = layout([
  "state",
  "group",
  "dedup",
  "alias",
  "next",
  "attempts",
  "latest",
  "held",
  "suspended",
  "cancel",
  "withdrawn",
  "follows",
]);

/** Where a walk has stopped. */
export interface LineEnd {
  /** The last follower that it passed, or else the job at which it began. */
  readonly last: Bytes;
  /** If that is a follower: its fields, and the job that it follows. */
  readonly fields: (Bytes | false)[];
  readonly ahead: Bytes;
  /** The follower before which it stopped; empty at the end of the line. */
  readonly next: Bytes;
}

export function readRow(s: Server, row: Bytes): (Bytes | false)[] {
  return readFields(s, row, ROW.all);
}

/**
 * Passes up to {@link CHAIN_MAX} followers of `first`, whose field `next` the caller has read. A follower that has
 * died, or was deleted or manually promoted, is still linked, and ends the line. With a `name`, the walk stops before
 * the first follower that has this name and is not cancelled.
 *
 * @cold
 */
export function walkLine(s: Server, base: Bytes, first: Bytes, linked: Bytes | false, name: Bytes): LineEnd {
  let last = first;
  let lastFields: (Bytes | false)[] = [];
  let ahead = "";
  let next = linked;
  let count = 0;
  while (next !== false) {
    const row = jobKey(base, next);
    const fields = readRow(s, row);
    if (fields[ROW.state] !== "scheduled" || fields[ROW.follows] !== last) break;
    const score = readDueTime(s, base, next);
    if (score === false || !s.int(score, PARKED_AT, PARKED_AT)) break;
    const isHeir = name !== "" && (fields[ROW.dedup] === name || fields[ROW.alias] === name) && !isCancelled(s, row);
    if (isHeir || count === CHAIN_MAX) return { last, fields: lastFields, ahead, next };
    ahead = last;
    last = next;
    lastFields = fields;
    next = fields[ROW.next];
    count += 1;
  }
  return { last, fields: lastFields, ahead, next: "" };
}
