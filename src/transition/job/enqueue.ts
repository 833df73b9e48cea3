/**
 * `ENQUEUE`: enqueues one job without a lane. Wakes no worker.
 *
 * The hash starts with exactly `state`, `attempts` and `payload`, in that order. The set member is written first,
 * because only that write can raise `WRONGTYPE`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkEnqueue } from "../check/job/enqueue.generated.ts";
import { isJobId, NO_JOB_ID } from "../logic/row.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row, pending. Arguments: id, payload. Returns 1, or 0 for a duplicate. */
export function enqueue(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkEnqueue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const call = s.call;
  if (call("EXISTS", keys[0]) === 1) return 0;
  call("ZADD", keys[1], 0, id);
  call("HSET", keys[0], "state", "pending", "attempts", "0", "payload", args[1]);
  return 1;
}
