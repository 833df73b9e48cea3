/**
 * `GREAP`: requeues one lane's jobs with expired leases. Never marks a job dead.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGreap } from "../check/lane/greap.generated.ts";
import { takeBackLane } from "../logic/retry/stalled.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Keys: active, base. Arguments: group, limit. Returns the number of jobs requeued. */
export function greap(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGreap(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const open = isOpen(s, keys[1]);
  const taken = takeBackLane(s, keys[1], args[0], s.num(args[1]));
  // Even if nothing was requeued, dropping a stale member may have freed a concurrency slot.
  wakeIfClaimable(s, keys[1], open);
  return taken;
}
