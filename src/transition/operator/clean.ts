/**
 * `CLEAN`: removes the given jobs if they are in the given state.
 *
 * The client selects IDs by age. The state is rechecked here, so jobs that moved meanwhile are kept, as are locked
 * jobs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkClean } from "../check/operator/clean.generated.ts";
import { isOpen, pushIfClaimable } from "../logic/claim/wake.ts";
import { emitJobEvent, findAudience } from "../logic/event/event.ts";
import { laneKey } from "../logic/lane/lane.ts";
import { erase } from "../logic/remove/erase.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Returns the set that holds jobs with this state and lane. */
function placeOf(base: Bytes, state: Bytes, group: Bytes | false): Bytes {
  if (state === "dead" || state === "completed") return `${base}${state}`;
  if (state === "awaiting_children") return `${base}awaiting`;
  if (state === "scheduled") return `${base}schedule`;
  return group === false ? `${base}pending` : laneKey(base, group);
}

/** Keys: pending, schedule, dead, base. Arguments: state, ids. Returns how many were removed. */
export function clean(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkClean(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  const base = keys[3];
  const state = args[0];
  const open = isOpen(s, base);
  const audience = findAudience(s, base);
  const stop = args.length;
  let removed = 0;
  for (let i = 1; i < stop; i += 1) {
    const id = args[i];
    const row = `${base}job:${id}`;
    const fields = call("HMGET", row, "state", "group", "dedup", "lock");
    if (fields[0] === state && fields[3] === false && call("EXISTS", `${row}:lock`) === 0) {
      if (call("ZSCORE", placeOf(base, state, fields[1]), id) !== false) {
        if (audience > 0) emitJobEvent(s, base, "removed", id, fields[2], ["state", state]);
        erase(s, base, id, fields[1], fields[2]);
        removed += 1;
      }
    }
  }
  if (removed > 0) pushIfClaimable(s, base, open);
  return removed;
}
