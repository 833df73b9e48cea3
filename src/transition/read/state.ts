/**
 * `STATE`: returns a job's state from set membership, or from its hash for states without a set.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkState } from "../check/read/state.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { activeKey, completedKey, deadKey, pendingKey, scheduleKey } from "../store/keys.ts";
import { scoreInLane } from "../store/lanes/lane-jobs.ts";

/** Positions in the fields that {@link state} reads. */
const STATE = 0;
const GROUP = 1;

/** Keys: pending, active, schedule, dead, row, base. Arguments: id. Returns the state name. */
export function state(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkState(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[5];
  const row = keys[4];
  const call = s.call;
  const id = args[0];
  if (call("ZSCORE", pendingKey(base), id) !== false) return "pending";
  if (call("ZSCORE", activeKey(base), id) !== false) return "active";
  if (call("ZSCORE", scheduleKey(base), id) !== false) return "scheduled";
  if (call("ZSCORE", deadKey(base), id) !== false) return "dead";
  const fields = call("HMGET", row, "state", "group");
  const state = fields[STATE];
  const group = fields[GROUP];
  if (state === false) return "absent";
  if (state === "awaiting_children") return state;
  if (group !== false && scoreInLane(s, base, group, id) !== false) return "pending";
  if (call("ZSCORE", completedKey(base), id) !== false) return "completed";
  return "unknown";
}
