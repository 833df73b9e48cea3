/**
 * `REMOVE`: removes a job in any state. A job locked by another implementation requires force.
 *
 * An active job's worker is notified on `control` to abort the handler, and its acknowledgement reports a missing job.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRemove } from "../check/job/remove.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { notifyWorkers } from "../logic/event/control.ts";
import { emitJobEvent, findAudience } from "../logic/event/event.ts";
import { hasCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { erase } from "../logic/remove/erase.ts";
import type { Server, TransitionReply } from "../server.ts";
import { lockKey } from "../store/keys.ts";
import { heldDedup } from "../store/names.ts";

/** Positions in the job's fields. */
const STATE = 0;
const LANE = 1;
const DEDUP = 2;
const LOCK = 3;

/**
 * Keys: row, pending, active, schedule, dead, base. Arguments: id, dedup or empty, optionally force. Returns 1 or -1.
 */
export function remove(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRemove(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[5];
  const fields = call("HMGET", keys[0], "state", "group", "dedup", "lock");
  if (fields[STATE] === false && call("EXISTS", keys[0]) === 0) return -1;
  const locked = fields[LOCK] !== false || call("EXISTS", lockKey(keys[0])) === 1;
  if (locked && args.length < 3) return s.error("EMQLOCK job is locked");
  const open = isOpen(s, base);
  const frees = fields[LANE] !== false || hasCeiling(s, base);
  const held = heldDedup(s, base, args[1], args[0]);
  if (fields[STATE] === "active") notifyWorkers(s, base, "c", args[0]);
  if (findAudience(s, base) > 0) {
    emitJobEvent(s, base, "removed", args[0], fields[DEDUP], ["state", fields[STATE] === false ? "" : fields[STATE]]);
  }
  erase(s, base, args[0], fields[LANE], fields[DEDUP]);
  if (held !== "") call("DEL", held);
  if (frees) pushIfClaimable(s, base, open);
  return 1;
}
