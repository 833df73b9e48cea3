/**
 * `SKIP`: skips a scheduler's next occurrence, whether or not it is due.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSkip } from "../check/repeat/skip.generated.ts";
import { emitSkipped } from "../logic/scheduler/occurrence.ts";
import type { Server, TransitionReply } from "../server.ts";
import { SKIP_CHANGED, SKIP_GONE, SKIP_SKIPPED } from "../spec-names.generated.ts";
import { findAudience, NO_AUDIENCE } from "../store/events/events.ts";
import {
  FIRED_FIELD,
  isNextAt,
  isOfRevision,
  moveNextRun,
  noteSkipped,
  numberOf,
  readNextRun,
  readRecord,
  SKIPPED_FIELD,
  TEMPLATE_FIELD,
  unindexScheduler,
  withinEnd,
} from "../store/schedulers.ts";

/** Keys: set, record, base. Arguments: name, due_at, rev, next_at, skipped, skip_slot, why. Returns 1, 0 or -1. */
export function skip(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSkip(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[0];
  const record = keys[1];
  const name = args[0];
  const score = readNextRun(s, set, name);
  const fields = readRecord(s, record);
  if (fields[TEMPLATE_FIELD] === false) {
    unindexScheduler(s, set, name);
    return SKIP_GONE;
  }
  if (!isNextAt(s, score, args[1]) || !isOfRevision(s, fields, args[2])) return SKIP_CHANGED;
  const next = withinEnd(s, fields, s.num(args[3]), numberOf(s, fields[FIRED_FIELD]));
  const count = s.num(args[4]);
  if (count > 0 && findAudience(s, keys[2]) > NO_AUDIENCE) emitSkipped(s, keys[2], name, count, args[5], args[6]);
  moveNextRun(s, set, name, next);
  if (count > 0) noteSkipped(s, record, fields[SKIPPED_FIELD], count, args[5], args[6]);
  return SKIP_SKIPPED;
}
