/**
 * `SCHEDULE`: enqueues one delayed job.
 *
 * Timestamps are used unchanged, even past ones. Delays count from the server time. Wakes no worker, because it
 * declares no base key.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSchedule } from "../check/job/schedule.generated.ts";
import { dueIn } from "../logic/bound.ts";
import { isJobId, NO_JOB_ID } from "../logic/row.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row, schedule. Arguments: id, payload, at or in, ms. Returns 1, or 0 for a duplicate. */
export function schedule(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSchedule(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const call = s.call;
  if (call("EXISTS", keys[0]) === 1) return 0;
  const ms = s.num(args[3]);
  call("ZADD", keys[1], args[2] === "in" ? dueIn(s, ms) : ms, id);
  call("HSET", keys[0], "state", "scheduled", "attempts", "0", "payload", args[1]);
  return 1;
}
