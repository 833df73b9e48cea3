/**
 * `REPROCESS`: requeues a dead job, or a retained completed one, and resets its retry count.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkReprocess } from "../check/job/reprocess.generated.ts";
import { FINISHED_ATTEMPTS, readFinished, reviveDead } from "../logic/retry/revive.ts";
import type { Server, TransitionReply } from "../server.ts";
import { REPROCESS_GONE, REPROCESS_OK } from "../spec-names.generated.ts";
import { isFinished, removeFromFinished } from "../store/finished/finished.ts";
import { deleteOutcome } from "../store/finished/results.ts";
import { clearField } from "../store/jobs/job.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/** Keys: row, dead, pending, base. Arguments: id, optionally `completed`. Returns 1, or -1 when the job is gone. */
export function reprocess(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkReprocess(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  const fields = readFinished(s, keys[0]);
  if (fields[FINISHED_ATTEMPTS] === false) return REPROCESS_GONE;
  const isRerun = args.length > 1;
  if (isRerun && !isFinished(s, keys[3], "completed", id)) return s.error("EMQSTATE not completed");
  if (!isRerun && !isFinished(s, keys[3], "dead", id)) return s.error("EMQSTATE not dead");
  const change = beginChange(s, keys[3]);
  reviveDead(s, keys[3], id, fields);
  if (isRerun) {
    removeFromFinished(s, keys[3], "completed", id);
    clearField(s, keys[0], "result");
  }
  deleteOutcome(s, keys[0]);
  noteClaimable(change);
  endChange(s, change);
  return REPROCESS_OK;
}
