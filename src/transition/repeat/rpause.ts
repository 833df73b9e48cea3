/**
 * `RPAUSE`: pauses or resumes a scheduler.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRpause } from "../check/repeat/rpause.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { RPAUSE_CHANGED, RPAUSE_DONE, RPAUSE_GONE } from "../spec-names.generated.ts";
import { notifyWorkers } from "../store/events/events.ts";
import {
  clearRecordFields,
  ENDED_AT,
  FIRED_FIELD,
  isOfRevision,
  moveNextRun,
  numberOf,
  pausedOccurrence,
  readNextRun,
  readRecord,
  readRecordField,
  TEMPLATE_FIELD,
  withinEnd,
  writeNextRun,
  writeRecordFields,
} from "../store/schedulers.ts";

/** Keys: set, record, base. Arguments: name, on or off, rev, next_at. Returns 1, 0 or -1. */
export function rpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[0];
  const record = keys[1];
  const name = args[0];
  const score = readNextRun(s, set, name);
  const fields = readRecord(s, record);
  if (fields[TEMPLATE_FIELD] === false || score === false) return RPAUSE_GONE;
  if (!isOfRevision(s, fields, args[2])) return RPAUSE_CHANGED;
  const kept = pausedOccurrence(s, score, readRecordField(s, record, "paused"));
  if ((kept !== false) === (args[1] === "on")) return RPAUSE_DONE;
  if (kept === false) {
    moveNextRun(s, set, name, ENDED_AT);
    writeRecordFields(s, record, ["paused", numberOf(s, score)]);
    return RPAUSE_DONE;
  }
  const keptAt = numberOf(s, kept);
  const next = withinEnd(s, fields, keptAt > s.now() ? keptAt : s.num(args[3]), numberOf(s, fields[FIRED_FIELD]));
  notifyWorkers(s, keys[2], "r", "");
  clearRecordFields(s, record, ["paused"]);
  writeNextRun(s, set, name, next);
  return RPAUSE_DONE;
}
