/**
 * `OWNED`: finds and extends leases that a worker holds without knowing it.
 *
 * Recovers from a lost `TURN` reply. Those leases are among the newest at first and the oldest after an outage, so 500
 * are examined from each end. As in `EXTEND`, an expired lease belongs to its worker until the job is requeued.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkOwned } from "../check/job/owned.generated.ts";
import { removeMembers } from "../logic/bulk.ts";
import { writeLeases } from "../logic/claim/claim.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Maximum leases examined from either end. */
const FROM_EITHER_END = 500;

/** Maximum payload bytes per reply, unless a single job is larger. */
const PAYLOAD_MAX = 1048576;

/** Keys: active, base. Arguments: worker, lease_ms, then known ids. Returns jobs in the form of TURN. */
export function owned(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkOwned(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  const known: Record<string, boolean> = {};
  const stop = args.length;
  for (let i = 2; i < stop; i += 1) known[`s:${args[i]}`] = true;
  const ids = call("ZREVRANGE", keys[0], 0, FROM_EITHER_END - 1);
  if (ids.length >= FROM_EITHER_END) {
    for (const id of call("ZRANGE", keys[0], 0, FROM_EITHER_END - 1)) ids[ids.length] = id;
  }
  const found: Bytes[] = [];
  const jobs: (Bytes | number)[] = [];
  let bytes = 0;
  for (const id of ids) {
    if (known[`s:${id}`] !== true) {
      // The two ranges may overlap.
      known[`s:${id}`] = true;
      const row = `${keys[1]}job:${id}`;
      const fields = call("HMGET", row, "owner", "attempts", "payload", "name", "opts", "group", "stalled", "deferred");
      const payload = fields[2] === false ? "" : fields[2];
      const fits = bytes === 0 || bytes + payload.length <= PAYLOAD_MAX;
      if (fields[0] === args[0] && fields[1] !== false && fits) {
        bytes += payload.length;
        found[found.length] = id;
        jobs[jobs.length] = id;
        jobs[jobs.length] = s.num(fields[1]);
        jobs[jobs.length] = payload;
        for (let i = 3; i < 8; i += 1) {
          const field = fields[i];
          jobs[jobs.length] = field === false ? "" : field;
        }
      }
    }
  }
  removeMembers(s, keys[0], found);
  writeLeases(s, keys[0], found, s.num(args[1]));
  return jobs;
}
