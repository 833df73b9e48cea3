/**
 * Keeps track of which job has the newest data of a deduplication ID, so that no retry runs older data last.
 *
 * An add marks the jobs that it supersedes with the field `newer`. It finds an unfinished one through the ID's name.
 * That name is released at a death and can expire, so a dead job, and one whose name has a TTL, gets a second name: its
 * pointer. The job hash records it, and it is released when the job completes or is deleted.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NAME_BYTES_MAX } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { jobKey } from "../keys.ts";
import { isUnfinished, readField, readFields, writeField, writeFields } from "./job.ts";
import { assignName, freeName, nameOwner } from "./names.ts";

const POINTER_PREFIX = "%nw:";

/** Where a name that is too long for the prefix loses up to four bytes. IDs differ at their ends more often. */
const CUT_AT = 128;

function pointerOf(s: Server, name: Bytes): Bytes {
  const excess = POINTER_PREFIX.length + name.length - NAME_BYTES_MAX;
  if (excess <= 0) return `${POINTER_PREFIX}${name}`;
  return `${POINTER_PREFIX}${s.between(name, 0, CUT_AT)}${s.between(name, CUT_AT + excess, name.length)}`;
}

/**
 * Lets the next add find a job after its deduplication ID has been released. It does nothing for a job that is deleted
 * or superseded, or that holds a name without recording it, as a throttled one does.
 *
 * @cold
 */
export function pointAt(s: Server, base: Bytes, id: Bytes): void {
  const [name, newer] = readFields(s, jobKey(base, id), ["dedup", "newer"]);
  if (name === false || name === "" || newer !== false || s.shared()) return;
  const pointer = pointerOf(s, name);
  writeField(s, jobKey(base, id), "pointer", pointer);
  assignName(s, base, pointer, id);
}

/** Records that job `newer` has newer data than job `id`, if that has this deduplication ID. Returns whether it has. */
export function supersede(s: Server, base: Bytes, id: Bytes, name: Bytes, newer: Bytes): boolean {
  if (id === "" || id === newer) return false;
  const [own, lane] = readFields(s, jobKey(base, id), ["dedup", "group"]);
  if (own !== name) return false;
  const isAhead = lane !== false && readField(s, jobKey(base, newer), "group") === lane;
  writeFields(s, jobKey(base, id), ["newer", newer, "ahead", isAhead ? "1" : "0"]);
  return true;
}

/** Supersedes the job that has the pointer of a deduplication ID, which then needs it no longer. */
export function supersedePointed(s: Server, base: Bytes, name: Bytes, newer: Bytes): void {
  const pointer = pointerOf(s, name);
  const id = nameOwner(s, base, pointer);
  if (id !== false && s.branded(id) && supersede(s, base, id, name, newer)) freeName(s, base, pointer);
}

/** Whether the job that now has a deduplication ID is unfinished, and in this lane. */
export function isHeldInLane(s: Server, base: Bytes, name: Bytes | false, lane: Bytes | false): boolean {
  const holder = name === false || name === "" ? false : nameOwner(s, base, name);
  return holder !== false && isUnfinished(s, base, holder) && readField(s, jobKey(base, holder), "group") === lane;
}

/**
 * Whether retrying a dead job would run its data after newer data. features/recovery/retry/newer-data.ts has the same
 * rule for clients, with its reasons.
 *
 * @cold
 */
export function isSuperseded(s: Server, base: Bytes, id: Bytes): boolean {
  const [newer, parent, holdsLane, ahead, name, lane] = readFields(s, jobKey(base, id), [
    "newer",
    "parent",
    "holds_lane",
    "ahead",
    "dedup",
    "group",
  ]);
  if (newer === false || parent !== false) return false;
  return holdsLane === false || (ahead !== "1" && !isHeldInLane(s, base, name, lane));
}
