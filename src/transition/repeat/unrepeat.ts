/**
 * `UNREPEAT`: removes a scheduler. Jobs that it created are kept.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkUnrepeat } from "../check/repeat/unrepeat.generated.ts";
import { freeLane, mayFreeLane } from "../logic/scheduler/repeat-lane.ts";
import { UNREPEAT_ARG, UNREPEAT_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { deleteRecord, RECORD, readRecord, typeCheckSchedulers, unindexScheduler } from "../store/schedulers.ts";

/** Keys: set, record, base. Argument: name. Returns 1, or 0 if it was not in the set. */
export function unrepeat(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkUnrepeat(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[UNREPEAT_KEY.set];
  const record = keys[UNREPEAT_KEY.record];
  const base = keys[UNREPEAT_KEY.base];
  const fields = readRecord(s, record);
  typeCheckSchedulers(s, set);
  const lane = fields[RECORD.group];
  const hasLane = mayFreeLane(s, base, fields[RECORD.overlap], lane);
  const removed = unindexScheduler(s, set, args[UNREPEAT_ARG.name]);
  deleteRecord(s, record);
  // After the deletions, so that it works at `maxmemory`.
  if (hasLane && lane !== false) freeLane(s, base, lane);
  return removed;
}
