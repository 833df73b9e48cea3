/**
 * `RPAUSE`: pauses or resumes a scheduler.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import { checkRpause } from "../check/repeat/rpause.generated.ts";
import { RPAUSE_ARG, RPAUSE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { RPAUSE_CHANGED, RPAUSE_DONE, RPAUSE_GONE } from "../spec-names.generated.ts";
import { notifyWorkers } from "../store/events/events.ts";
import {
  clearRecordFields,
  isOfRevision,
  moveNextRun,
  numberOf,
  pausedOccurrence,
  RECORD,
  readNextRun,
  readRecord,
  readRecordField,
  withinEnd,
  writeNextRun,
  writeRecordFields,
} from "../store/schedulers.ts";

/** Keys: set, record, base. Arguments: name, on or off, rev, next_at. Returns 1, 0 or -1. */
export function rpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[RPAUSE_KEY.set];
  const record = keys[RPAUSE_KEY.record];
  const name = args[RPAUSE_ARG.name];
  const score = readNextRun(s, set, name);
  const fields = readRecord(s, record);
  if (fields[RECORD.template] === false || score === false) return RPAUSE_GONE;
  if (!isOfRevision(s, fields, args[RPAUSE_ARG.rev])) return RPAUSE_CHANGED;
  const kept = pausedOccurrence(s, score, readRecordField(s, record, "paused"));
  if ((kept !== false) === (args[RPAUSE_ARG.mode] === "on")) return RPAUSE_DONE;
  if (kept === false) {
    moveNextRun(s, set, name, ENDED_AT);
    writeRecordFields(s, record, ["paused", numberOf(s, score)]);
    return RPAUSE_DONE;
  }
  const keptAt = numberOf(s, kept);
  const next = withinEnd(
    s,
    fields,
    keptAt > s.now() ? keptAt : s.num(args[RPAUSE_ARG.nextAt]),
    numberOf(s, fields[RECORD.fired]),
  );
  notifyWorkers(s, keys[RPAUSE_KEY.base], "r", "");
  clearRecordFields(s, record, ["paused"]);
  writeNextRun(s, set, name, next);
  return RPAUSE_DONE;
}
