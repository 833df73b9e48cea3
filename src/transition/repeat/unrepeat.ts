/**
 * `UNREPEAT`: removes a scheduler. Jobs that it created are kept.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkUnrepeat } from "../check/repeat/unrepeat.generated.ts";
import { freeLane, mayFreeLane } from "../logic/scheduler/repeat-lane.ts";
import { GROUP_FIELD, OVERLAP_FIELD, readRecord } from "../logic/scheduler/repeat-record.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: set, record, base. Argument: name. Returns 1, or 0 if it was not in the set. */
export function unrepeat(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkUnrepeat(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[2];
  const fields = readRecord(s, keys[1]);
  call("ZCARD", keys[0]);
  const group = fields[GROUP_FIELD];
  const hasLane = mayFreeLane(s, base, fields[OVERLAP_FIELD], group);
  const removed = call("ZREM", keys[0], args[0]);
  call("DEL", keys[1]);
  // After the deletions, so that it works at `maxmemory`.
  if (hasLane && group !== false) freeLane(s, base, group);
  return removed;
}
