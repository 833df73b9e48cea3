/**
 * `CANCEL`: removes a waiting job, or marks an active one so that its holder stops. A waiting job that has stored steps
 * is marked and resumed, so that it can clean up.
 *
 * The worker is notified on `control`, or at its next lease renewal. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkCancel } from "../check/job/cancel.generated.ts";
import { isSuccessor } from "../logic/deduplication/successor.ts";
import { DISCARDED_PREFIX } from "../logic/flow/parent.ts";
import { discard } from "../logic/remove/erase.ts";
import { hasStarted } from "../logic/steps/journal.ts";
import { resumeNow } from "../logic/steps/resume.ts";
import type { Server, TransitionReply } from "../server.ts";
import { emitJobEvent, findAudience, notifyWorkers } from "../store/events.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Positions in the job's fields. */
const STATE = 0;
const LANE = 1;
const DEDUP = 2;
const STEPS = 3;

/** Keys: row, active, base. Arguments: id, reason, optionally `fail`. Returns 1 marked, 2 removed, -1 otherwise. */
export function cancel(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkCancel(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const fields = call("HMGET", keys[0], "state", "group", "dedup", "steps");
  const state = fields[STATE];
  const waits = state === "pending" || state === "scheduled" || state === "awaiting_children";
  if (state !== "active" && !waits) return -1;
  if (findAudience(s, keys[2]) > 0) {
    emitJobEvent(s, keys[2], "cancelled", args[0], fields[DEDUP], ["state", state, "reason", args[1]]);
  }
  if (state === "active") {
    notifyWorkers(s, keys[2], "c", args[0]);
    call("HDEL", keys[0], "cancel");
    call("HSET", keys[0], "cancel", args[1]);
    return 1;
  }
  const open = isOpen(s, keys[2]);
  if (hasStarted(fields[STEPS])) {
    call("HDEL", keys[0], "cancel");
    call("HSET", keys[0], "cancel", args[1]);
    if (state !== "pending" && !isSuccessor(s, keys[2], args[0])) resumeNow(s, keys[2], args[0], open);
    return 1;
  }
  const failure = args[1] === "" ? `${DISCARDED_PREFIX}cancelled` : `${DISCARDED_PREFIX}cancelled: ${args[1]}`;
  discard(s, keys[2], args[0], fields[LANE], fields[DEDUP], args.length > 2 ? failure : "");
  if (fields[LANE] !== false) wakeIfClaimable(s, keys[2], open);
  return 2;
}
