/**
 * `SKIP`: skips a scheduler's next occurrence, whether or not it is due.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSkip } from "../check/repeat/skip.generated.ts";
import { emitSkipped } from "../logic/scheduler/occurrence.ts";
import { SKIP_ARG, SKIP_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { SKIP_CHANGED, SKIP_GONE, SKIP_SKIPPED } from "../spec-names.generated.ts";
import { findAudience, NO_AUDIENCE } from "../store/events/events.ts";
import {
  isNextAt,
  isOfRevision,
  moveNextRun,
  noteSkipped,
  numberOf,
  RECORD,
  readNextRun,
  readRecord,
  unindexScheduler,
  withinEnd,
} from "../store/schedulers.ts";

/** Keys: set, record, base. Arguments: name, due_at, rev, next_at, skipped, skip_slot, why. Returns 1, 0 or -1. */
export function skip(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSkip(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[SKIP_KEY.set];
  const record = keys[SKIP_KEY.record];
  const name = args[SKIP_ARG.name];
  const score = readNextRun(s, set, name);
  const fields = readRecord(s, record);
  if (fields[RECORD.template] === false) {
    unindexScheduler(s, set, name);
    return SKIP_GONE;
  }
  if (!isNextAt(s, score, args[SKIP_ARG.dueAt]) || !isOfRevision(s, fields, args[SKIP_ARG.rev])) return SKIP_CHANGED;
  const next = withinEnd(s, fields, s.num(args[SKIP_ARG.nextAt]), numberOf(s, fields[RECORD.fired]));
  const count = s.num(args[SKIP_ARG.skipped]);
  if (count > 0 && findAudience(s, keys[SKIP_KEY.base]) > NO_AUDIENCE)
    emitSkipped(s, keys[SKIP_KEY.base], name, count, args[SKIP_ARG.skipSlot], args[SKIP_ARG.why]);
  moveNextRun(s, set, name, next);
  if (count > 0) noteSkipped(s, record, fields[RECORD.skipped], count, args[SKIP_ARG.skipSlot], args[SKIP_ARG.why]);
  return SKIP_SKIPPED;
}
