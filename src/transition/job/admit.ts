/**
 * `ADMIT`: atomically enqueues up to 1000 jobs. Used by `add` and `addBulk`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkAdmit } from "../check/job/admit.generated.ts";
import { admitRuns, startAdmission } from "../logic/enqueue/admit-jobs.ts";
import { hasFreeNames } from "../logic/enqueue/free-names.ts";
import { plainAdmit } from "../logic/plain/plain-admit.ts";
import { rejectIfLate, withoutTimeLimit } from "../logic/time-limit.ts";
import type { Server, TransitionReply } from "../server.ts";
import { takeSignal } from "../store/wake.ts";

/**
 * Runs any validated `ADMIT`.
 *
 * @cold
 */
export function generalAdmit(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const admission = startAdmission(keys[0]);
  admission.hasFreeNames = args[1] !== "1" && hasFreeNames(s, keys[0], args);
  const verdict = admitRuns(s, admission, keys[1], args);
  if (verdict !== "") return s.error(verdict);
  if (keys.length > 2) takeSignal(s, keys[2]);
  return admission.exceptions;
}

/**
 * Keys: base, pending, optionally wake. Arguments: runs of (shape, count, row…). Returns the exceptions.
 *
 * With the wake key, the caller takes the signal. Blocked clients are served only after the call, so none of them
 * wakes.
 */
export function admit(s: Server, keys: Bytes[], given: Bytes[]): TransitionReply {
  const args = withoutTimeLimit(s, given);
  const rejection = rejectIfLate(s, given, checkAdmit(s, keys, args));
  if (rejection !== "") return s.error(rejection);
  if (!plainAdmit(s, keys[0], keys[1], args)) return generalAdmit(s, keys, args);
  if (keys.length > 2) takeSignal(s, keys[2]);
  return [];
}
