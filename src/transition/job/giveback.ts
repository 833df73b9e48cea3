/**
 * `GIVEBACK`: requeues an active job at its original position without using an attempt.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGiveback } from "../check/job/giveback.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { judge, readHolder } from "../logic/finish/settle.ts";
import { requeueHeld } from "../logic/retry/requeue.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: active, row, pending, base. Arguments: id, token. Returns 1. */
export function giveback(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGiveback(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const holder = readHolder(s, keys[1]);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE giveback token mismatch");
  if (verdict !== "") return s.error(verdict);
  const open = isOpen(s, keys[3]);
  requeueHeld(s, keys[3], args[0], holder);
  pushIfClaimable(s, keys[3], open);
  return 1;
}
