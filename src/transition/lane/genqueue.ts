/**
 * `GENQUEUE`: enqueues one job in a lane.
 *
 * The set member is written first, because only that write can raise `WRONGTYPE`. Without a base key, the queue's pause
 * and rate limits are not visible. A lane that joins the ring always sends a wake-up signal, as in protocol 3, and the
 * next claim removes it if it is rate-limited.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGenqueue } from "../check/lane/genqueue.generated.ts";
import { pushOfLane } from "../logic/claim/wake.ts";
import { isUnderLimit } from "../logic/lane/lane-limit.ts";
import { isJobId, NO_JOB_ID } from "../logic/row.ts";
import type { Server, TransitionReply } from "../server.ts";

/**
 * Keys: row, lane, ring, paused, glimit, gactive, wake. Arguments: id, payload, group. Returns 1, or 0 for a duplicate.
 */
export function genqueue(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGenqueue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  const group = args[2];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const call = s.call;
  if (call("EXISTS", keys[0]) === 1) return 0;
  const base = keys[2].slice(0, -4);
  const first = call("ZCARD", keys[1]) === 0;
  call("LLEN", keys[2]);
  call("LLEN", keys[6]);
  const servable = isUnderLimit(s, base, group);
  call("ZADD", keys[1], 0, id);
  call("HSET", keys[0], "state", "pending", "attempts", "0", "payload", args[1], "group", group);
  if (first && servable) {
    call("RPUSH", keys[2], group);
    pushOfLane(s, keys[6]);
  }
  return 1;
}
