/**
 * A job's history of unsuccessful attempts: JSON in the ring of fields `history:0` to `history:9`.
 *
 * It is in the job hash, so that every client deletes and exports it with the job. Successful jobs never write it.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import type { Server } from "../server.ts";
import { readFields, writeFields } from "./job.ts";

const HISTORY_MAX = 10;

/** Formats a numeric field as JSON. */
function jsonNumber(s: Server, field: Bytes | false): Bytes {
  return field !== false && s.int(field, 0, NUMBER_MAX) ? field : "null";
}

/** Positions in the fields that {@link recordAttempt} reads. */
const ATTEMPTS = 0;
const STARTED_AT = 1;
const WORKER = 2;
const HISTORY_NEXT = 3;

/**
 * Records that the current attempt failed with `error`, or stalled if that is `false`. Jobs without `started_at` have
 * no history. The write needs memory, so at `maxmemory` it must not be a command's first.
 *
 * @cold
 */
export function recordAttempt(s: Server, row: Bytes, owner: Bytes | false, error: Bytes | false): void {
  if (owner === false) return;
  const fields = readFields(s, row, ["attempts", "started_at", "worker", "history_next"]);
  // A late acknowledgement has an empty owner, but its stall recorded the worker.
  const former = fields[WORKER];
  const worker = owner === "" && former !== false ? former : owner;
  if (fields[STARTED_AT] === false) return;
  const times = `"startedAt":${jsonNumber(s, fields[STARTED_AT])},"finishedAt":${s.text(s.now())}`;
  const cause = error === false ? "null" : s.json(error.slice(0, 4096));
  const entry = `{"attempt":${jsonNumber(s, fields[ATTEMPTS])},${times},"worker":${s.json(worker)},"error":${cause}}`;
  const next = fields[HISTORY_NEXT];
  const at = next !== false && s.int(next, 0, HISTORY_MAX - 1) ? s.num(next) : 0;
  const following = at + 1 < HISTORY_MAX ? at + 1 : 0;
  writeFields(s, row, ["worker", worker, `history:${s.text(at)}`, entry, "history_next", following]);
}
