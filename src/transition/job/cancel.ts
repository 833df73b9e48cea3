/**
 * `CANCEL`: removes a waiting job, or marks an active one so that its holder stops.
 *
 * The worker is notified on `control`, or at its next lease renewal. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkCancel } from "../check/job/cancel.generated.ts";
import { isOpen, pushIfClaimable } from "../logic/claim/wake.ts";
import { notifyWorkers } from "../logic/event/control.ts";
import { emitJobEvent, findAudience } from "../logic/event/event.ts";
import { erase } from "../logic/remove/erase.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row, active, base. Arguments: id, reason. Returns 1 marked, 2 removed, -1 missing or finished. */
export function cancel(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkCancel(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  const fields = call("HMGET", keys[0], "state", "group", "dedup");
  const state = fields[0];
  const waits = state === "pending" || state === "scheduled" || state === "awaiting_children";
  if (state !== "active" && !waits) return -1;
  if (findAudience(s, keys[2]) > 0) {
    emitJobEvent(s, keys[2], "cancelled", args[0], fields[2], ["state", state, "reason", args[1]]);
  }
  if (state === "active") {
    notifyWorkers(s, keys[2], "c", args[0]);
    call("HDEL", keys[0], "cancel");
    call("HSET", keys[0], "cancel", args[1]);
    return 1;
  }
  const open = isOpen(s, keys[2]);
  erase(s, keys[2], args[0], fields[1], fields[2]);
  if (fields[1] !== false) pushIfClaimable(s, keys[2], open);
  return 2;
}
