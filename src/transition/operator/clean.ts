/**
 * `CLEAN`: removes the given jobs if they are in the given state.
 *
 * The client selects IDs by age. The state is rechecked here, so jobs that moved meanwhile are kept, as are locked
 * jobs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkClean } from "../check/operator/clean.generated.ts";
import { DISCARDED_ERROR } from "../logic/flow/parent.ts";
import { discard } from "../logic/remove/erase.ts";
import type { Server, TransitionReply } from "../server.ts";
import { emitJobEvent, findAudience } from "../store/events.ts";
import { awaitingKey, jobKey, laneKey, lockKey, pendingKey, queueKey, scheduleKey } from "../store/keys.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Positions in a job's fields. */
const STATE = 0;
const LANE = 1;
const DEDUP = 2;
const LOCK = 3;

/** Returns the set that holds jobs with this state and lane. */
function placeOf(base: Bytes, state: Bytes, group: Bytes | false): Bytes {
  if (state === "dead" || state === "completed") return queueKey(base, state);
  if (state === "awaiting_children") return awaitingKey(base);
  if (state === "scheduled") return scheduleKey(base);
  return group === false ? pendingKey(base) : laneKey(base, group);
}

/** Keys: pending, schedule, dead, base. Arguments: state, ids, optionally `fail`. Returns how many were removed. */
export function clean(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkClean(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[3];
  const state = args[0];
  const open = isOpen(s, base);
  const audience = findAudience(s, base);
  const fails = args.length > 1 && args[args.length - 1] === "fail";
  const stop = fails ? args.length - 1 : args.length;
  let removed = 0;
  for (let i = 1; i < stop; i += 1) {
    const id = args[i];
    const row = jobKey(base, id);
    const fields = call("HMGET", row, "state", "group", "dedup", "lock");
    if (fields[STATE] === state && fields[LOCK] === false && call("EXISTS", lockKey(row)) === 0) {
      if (call("ZSCORE", placeOf(base, state, fields[LANE]), id) !== false) {
        if (audience > 0) emitJobEvent(s, base, "removed", id, fields[DEDUP], ["state", state]);
        discard(s, base, id, fields[LANE], fields[DEDUP], fails ? DISCARDED_ERROR : "");
        removed += 1;
      }
    }
  }
  if (removed > 0) wakeIfClaimable(s, base, open);
  return removed;
}
