/**
 * `GREAP`: requeues one lane's jobs with expired leases. Never marks a job dead.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGreap } from "../check/lane/greap.generated.ts";
import { takeBackLane } from "../logic/retry/stalled.ts";
import { GREAP_ARG, GREAP_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/** Keys: active, base. Arguments: group, limit. Returns the number of jobs requeued. */
export function greap(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGreap(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GREAP_KEY.base];
  const change = beginChange(s, base);
  const taken = takeBackLane(s, base, args[GREAP_ARG.group], s.num(args[GREAP_ARG.limit]));
  // Even if nothing was requeued, dropping a stale member may have freed a concurrency slot.
  noteClaimable(change);
  endChange(s, change);
  return taken;
}
