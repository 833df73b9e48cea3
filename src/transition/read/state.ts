/**
 * `STATE`: returns a job's state from set membership, or from its hash for states without a set.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkState } from "../check/read/state.generated.ts";
import { layout } from "../layout.ts";
import { STATE_ARG, STATE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isFinished } from "../store/finished/finished.ts";
import { readFields } from "../store/jobs/job.ts";
import { scoreInLane } from "../store/lanes/lane-jobs.ts";
import { scoreInState } from "../store/states/membership.ts";

/** The fields that {@link state} reads. */
const JOB = layout(["state", "group"]);

/** Keys: pending, active, schedule, dead, row, base. Arguments: id. Returns the state name. */
export function state(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkState(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[STATE_KEY.base];
  const row = keys[STATE_KEY.row];
  const id = args[STATE_ARG.id];
  for (const listed of ["pending", "active", "scheduled", "dead"]) {
    if (scoreInState(s, base, listed, false, id) !== false) return listed;
  }
  const fields = readFields(s, row, JOB.all);
  const state = fields[JOB.state];
  const lane = fields[JOB.group];
  if (state === false) return "absent";
  if (state === "awaiting_children") return state;
  if (lane !== false && scoreInLane(s, base, lane, id) !== false) return "pending";
  if (isFinished(s, base, "completed", id)) return "completed";
  return "unknown";
}
