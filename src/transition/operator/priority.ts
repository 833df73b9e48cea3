/**
 * `PRIORITY`: changes the priority of a job that waits or is scheduled.
 *
 * The hash stores the priority, and a waiting job's score rounds to it. A started job in an ordered lane stays first.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPriority } from "../check/operator/priority.generated.ts";
import { layout } from "../layout.ts";
import { PRIORITY_ARG, PRIORITY_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { PRIORITY_GONE, PRIORITY_OK } from "../spec-names.generated.ts";
import { clearField, orEmpty, readFields, writeField } from "../store/jobs/job.ts";
import { moveInLine } from "../store/limits/lines.ts";
import { scoreInState } from "../store/states/membership.ts";
import { FRONT, orderOf, placeOne, sideOf } from "../store/states/ready.ts";

/** The fields that {@link priority} reads. */
const JOB = layout(["state", "group", "limiter_wait"]);

/** Keys: row, pending, schedule, base. Arguments: id, priority, optionally lifo. Returns 1, or -1 if it is gone. */
export function priority(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPriority(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[PRIORITY_KEY.base];
  const row = keys[PRIORITY_KEY.row];
  const id = args[PRIORITY_ARG.id];
  const level = args[PRIORITY_ARG.priority];
  const fields = readFields(s, row, JOB.all);
  const state = fields[JOB.state];
  const lane = fields[JOB.group];
  if (state === false) return PRIORITY_GONE;

  if (state !== "scheduled" && state !== "pending") return s.error("EMQSTATE not waiting");
  const score = scoreInState(s, base, state, lane, id);
  if (score === false) return s.error("EMQSTATE not waiting");
  clearField(s, row, "priority");
  if (level !== "0") writeField(s, row, "priority", level);
  const isLifo = args.length > PRIORITY_ARG.lifo;
  if (isLifo) writeField(s, row, "lifo", "1");
  else clearField(s, row, "lifo");
  if (state === "pending" && score !== "-1") {
    placeOne(s, base, id, lane, s.num(level), isLifo ? FRONT : sideOf(orderOf(s, base, lane), false, false));
  }
  const wait = fields[JOB.limiter_wait];
  if (wait !== false) moveInLine(s, base, id, orEmpty(lane), wait);
  return PRIORITY_OK;
}
