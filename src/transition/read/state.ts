/**
 * `STATE`: returns a job's state from set membership, or from its hash for states without a set.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkState } from "../check/read/state.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { completedKey, laneKey } from "../store/keys.ts";

/** Positions in the fields that {@link state} reads. */
const STATE = 0;
const GROUP = 1;

/** Keys: pending, active, schedule, dead, row, base. Arguments: id. Returns the state name. */
export function state(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkState(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const id = args[0];
  if (call("ZSCORE", keys[0], id) !== false) return "pending";
  if (call("ZSCORE", keys[1], id) !== false) return "active";
  if (call("ZSCORE", keys[2], id) !== false) return "scheduled";
  if (call("ZSCORE", keys[3], id) !== false) return "dead";
  const fields = call("HMGET", keys[4], "state", "group");
  const state = fields[STATE];
  const group = fields[GROUP];
  if (state === false) return "absent";
  if (state === "awaiting_children") return state;
  if (group !== false && call("ZSCORE", laneKey(keys[5], group), id) !== false) return "pending";
  if (call("ZSCORE", completedKey(keys[5]), id) !== false) return "completed";
  return "unknown";
}
