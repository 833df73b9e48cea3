/**
 * Snapshots: a job's keys as they were at one ending, which nothing changes until the archiver has saved and dropped
 * them (docs/protocol/snapshots.md). Retention, trims and deduplication know nothing of them.
 *
 * Each has one entry in `past:waiting`, scored by its sequence number:
 *
 *     <sequence: 16 digits> <+ with related keys, else -> <bytes> SPACE <ending> @ <time> LF <alias> NUL <id>
 *
 * `past:names` has the entry again after the job's ID and NUL, and after its alias and NUL, so that no read searches.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addAtScore, addMembers, deleteKeys, removeMembers } from "../bulk.ts";
import { deleteRow, orEmpty, readField, readFields, wholeOr, writeField } from "../jobs/job.ts";
import {
  dependenciesKey,
  jobKey,
  jobPartKey,
  lockKey,
  logsKey,
  pastNamesKey,
  pastStateKey,
  pastWaitingKey,
  SNAPSHOT_PARTS,
  snapshotKey,
  typeOfPart,
} from "../keys.ts";
import { isOverLimit, isRecording, lagOf, markBehind, writeNote } from "./history-state.ts";
import { hashBytes, keyBytes } from "./snapshot-size.ts";

/** Sequence numbers have a fixed length, so that they sort as text. */
const SEQUENCE_DIGITS = 16;
const SEQUENCE_MIN = 1000000000000000;

/** What a server needs for a snapshot's entries and for the short fields of its hash. */
const SNAPSHOT_BYTES = 900;

/** How many jobs one command checks for related keys: as many as fit the server's script argument cache. */
const CHECKED_TOGETHER = 9;

/** Whether any of these jobs has related keys. Every workflow and parent has a child count. */
function hasParts(s: Server, base: Bytes, ids: Bytes[], from: number, past: number): boolean {
  const keys: Bytes[] = [];
  for (let i = from; i < past; i += 1) {
    const row = jobKey(base, ids[i]);
    keys.push(logsKey(row), lockKey(row), dependenciesKey(row));
  }
  return s.call("EXISTS", ...keys) > 0;
}

function takeKey(s: Server, key: Bytes, copy: Bytes, moves: boolean): void {
  if (moves) s.call("RENAME", key, copy);
  else s.call("COPY", key, copy, "REPLACE");
}

/** Takes a job's related keys, and returns their size. One of the wrong type could never be archived. @cold */
function takeParts(s: Server, row: Bytes, snapshot: Bytes, moves: boolean): number {
  let bytes = 0;
  for (const part of SNAPSHOT_PARTS) {
    const key = jobPartKey(row, part);
    const type = s.holds(key);
    if (type !== "none" && type === typeOfPart(part)) {
      bytes += keyBytes(s, key, type);
      takeKey(s, key, jobPartKey(snapshot, part), moves);
    }
  }
  return bytes;
}

/** Appends a snapshot's members of `past:names`. @inline */
function gatherNames(names: Bytes[], entry: Bytes, id: Bytes, alias: Bytes): void {
  names.push(`${id}\0${entry}`);
  if (alias !== "") names.push(`${alias}\0${entry}`);
}

/** Counts endings that get no snapshot. */
function countMissed(s: Server, base: Bytes, count: number): void {
  s.increment(pastStateKey(base), "missed", count);
  s.call("HSET", pastStateKey(base), "gap_at", s.now(), "gap", "The backlog was full.");
}

/**
 * Records that existing jobs have ended. With `moves`, it takes their keys away instead of copying them. Returns the
 * key of the last snapshot, or an empty string if it has taken none. At `maxmemory`, it must follow a deletion.
 *
 * Sequence numbers follow the clock, so a promoted replica or a restored dump does not count from an old one again.
 *
 * @cold
 */
export function takeSnapshots(s: Server, base: Bytes, ids: Bytes[], ending: Bytes, moves: boolean): Bytes {
  const state = pastStateKey(base);
  const [limit, required, last, backlog, since] = s.call(
    "HMGET",
    state,
    "bound",
    "required",
    "sequence",
    "bytes",
    "since",
  );
  if (limit === false) return "";
  const stop = ids.length;
  const bound = wholeOr(s, limit, 0);
  const oldestAt = wholeOr(s, since, s.now());
  let total = wholeOr(s, backlog, 0);
  if (required !== "1" && isOverLimit(s, lagOf(total, bound, s.now() - oldestAt))) {
    countMissed(s, base, stop);
    return "";
  }
  const first = Math.max(wholeOr(s, last, 0) + 1, Math.max(s.now() * 1000, SEQUENCE_MIN));
  const endingAndTime = ` ${ending}@${s.text(s.now())}\n`;
  const waiting: Bytes[] = [];
  const names: Bytes[] = [];
  let snapshot = "";
  let checked = 0;
  let mayHaveParts = false;
  for (let i = 0; i < stop; i += 1) {
    if (i === checked) {
      checked = Math.min(stop, i + CHECKED_TOGETHER);
      mayHaveParts = hasParts(s, base, ids, i, checked);
    }
    const row = jobKey(base, ids[i]);
    const sequence = s.text(first + i);
    snapshot = snapshotKey(base, sequence);
    const withParts = mayHaveParts && (stop === 1 || hasParts(s, base, ids, i, i + 1));
    const [alias, opts, tags, progress, error] = readFields(s, row, [
      "alias",
      "opts",
      "tags",
      "progress",
      "last_error",
    ]);
    let bytes = SNAPSHOT_BYTES + 5 * orEmpty(alias).length;
    // Most jobs have only a few fields that can be long.
    if (withParts || progress !== false || error !== false) bytes += hashBytes(s, row);
    else {
      bytes += orEmpty(opts).length + orEmpty(tags).length;
      bytes += s.call("HSTRLEN", row, "payload") + s.call("HSTRLEN", row, "result");
    }
    if (withParts) bytes += takeParts(s, row, snapshot, moves);
    takeKey(s, row, snapshot, moves);
    if (withParts && moves) deleteRow(s, row);
    const entry = `${sequence}${withParts ? "+" : "-"}${s.text(bytes)}${endingAndTime}${orEmpty(alias)}\0${ids[i]}`;
    waiting.push(sequence, entry);
    gatherNames(names, entry, ids[i], orEmpty(alias));
    total += bytes;
  }
  addMembers(s, pastWaitingKey(base), waiting);
  addAtScore(s, pastNamesKey(base), 0, names);
  s.call("HSET", state, "sequence", first + stop - 1, "bytes", total, "since", oldestAt);
  const lag = required === "1" ? lagOf(total, bound, s.now() - oldestAt) : "";
  if (lag !== "") markBehind(s, base, lag);
  return snapshot;
}

/**
 * Records the unfinished ones of jobs that have left their sets and are about to be deleted. `reason` is that of a
 * cancellation, or `false` for a removal.
 *
 * @cold
 */
export function snapshotRemoved(s: Server, base: Bytes, ids: Bytes[], reason: Bytes | false): void {
  if (!isRecording(s, base)) return;
  const unfinished: Bytes[] = [];
  for (const id of ids) {
    const state = readField(s, jobKey(base, id), "state");
    if (state !== false && state !== "dead" && state !== "completed") {
      if (reason !== false) writeField(s, jobKey(base, id), "cancel", reason);
      unfinished.push(id);
    }
  }
  if (unfinished.length > 0) takeSnapshots(s, base, unfinished, "removed", true);
}

/** Deletes the oldest `count` snapshots, if the last of them has the entry `last`. Returns whether it has. */
export function dropSnapshots(s: Server, base: Bytes, count: number, last: Bytes): boolean {
  const entries = s.call("ZRANGE", pastWaitingKey(base), 0, count);
  if (entries.length < count || entries[count - 1] !== last) return false;
  const dropped: Bytes[] = [];
  const names: Bytes[] = [];
  const keys: Bytes[] = [];
  let bytes = 0;
  for (let i = 0; i < count; i += 1) {
    const entry = entries[i];
    const snapshot = snapshotKey(base, s.between(entry, 0, SEQUENCE_DIGITS));
    keys.push(snapshot);
    if (s.char(entry, SEQUENCE_DIGITS) === "+")
      for (const part of SNAPSHOT_PARTS) keys.push(jobPartKey(snapshot, part));
    bytes += s.num(s.between(entry, SEQUENCE_DIGITS + 1, entry.indexOf(" ")));
    dropped.push(entry);
    const aliasEnd = entry.indexOf("\0");
    const alias = s.between(entry, entry.indexOf("\n") + 1, aliasEnd);
    gatherNames(names, entry, s.between(entry, aliasEnd + 1, entry.length), alias);
  }
  deleteKeys(s, "UNLINK", keys);
  removeMembers(s, pastNamesKey(base), names);
  removeMembers(s, pastWaitingKey(base), dropped);
  const next = entries.length > count ? entries[count] : "";
  writeNote(s, base, "since", next === "" ? "" : s.between(next, next.indexOf("@") + 1, next.indexOf("\n")));
  if (next === "") writeNote(s, base, "bytes", "");
  else s.increment(pastStateKey(base), "bytes", 0 - bytes);
  return true;
}
