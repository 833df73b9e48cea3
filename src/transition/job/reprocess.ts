/**
 * `REPROCESS`: requeues a dead job, or a retained completed one, and resets its retry count.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkReprocess } from "../check/job/reprocess.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { FINISHED_ATTEMPTS, readFinished, reviveDead } from "../logic/retry/revive.ts";
import type { Server, TransitionReply } from "../server.ts";
import { completedKey, resultKey } from "../store/keys.ts";

/** Keys: row, dead, pending, base. Arguments: id, optionally `completed`. Returns 1, or -1 when the job is gone. */
export function reprocess(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkReprocess(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const id = args[0];
  const fields = readFinished(s, keys[0]);
  if (fields[FINISHED_ATTEMPTS] === false) return -1;
  const isRerun = args.length > 1;
  if (isRerun && call("ZSCORE", completedKey(keys[3]), id) === false) return s.error("EMQSTATE not completed");
  if (!isRerun && call("ZSCORE", keys[1], id) === false) return s.error("EMQSTATE not dead");
  const open = isOpen(s, keys[3]);
  reviveDead(s, keys[3], id, fields);
  if (isRerun) {
    call("ZREM", completedKey(keys[3]), id);
    call("HDEL", keys[0], "result");
  }
  // Otherwise `RESULT` could report the previous outcome once the job is gone.
  call("DEL", resultKey(keys[0]));
  pushIfClaimable(s, keys[3], open);
  return 1;
}
