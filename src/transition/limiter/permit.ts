/** `PERMIT`: renews or releases a permit of a named limiter. */

import type { Bytes } from "../../protocol/bytes.ts";
import { numberIn } from "../bound.ts";
import { checkPermit } from "../check/limiter/permit.generated.ts";
import { PERMIT_ARG } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  hasCallers,
  isPermitHeld,
  type Limiter,
  leasePermit,
  leaveLine,
  limiterOf,
  RETURN_GRACE_MS,
  readAverageHold,
  releasePermit,
  writeAverageHold,
} from "../store/limits/permits.ts";
import { RATE_MS_MAX } from "../store/limits/rate-arithmetic.ts";

/** The average moves by this fraction of a difference, and one slow call counts as at most this many averages. */
const SMOOTHING = 4;

/** Updates the average time for which a permit is held. */
function noteHold(s: Server, limiter: Limiter, stored: Bytes | false, heldMs: number): void {
  const average = numberIn(s, stored, RATE_MS_MAX, 0);
  const sum = average * (SMOOTHING - 1) + Math.min(heldMs, average * SMOOTHING);
  const next = average === 0 ? heldMs : Math.floor((2 * sum + SMOOTHING) / (2 * SMOOTHING));
  writeAverageHold(s, limiter, Math.max(1, next), heldMs + RETURN_GRACE_MS);
}

/** Keys: permits, waiting, deferred, usage. Arguments: permit, lease or 0, time held. Returns 1 if it was held. */
export function permit(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPermit(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const name = args[PERMIT_ARG.permit];
  const leaseMs = s.num(args[PERMIT_ARG.leaseMs]);
  const wasHeld = isPermitHeld(s, limiter, name);
  const isWanted = hasCallers(s, limiter);
  const hold = readAverageHold(s, limiter);
  // A deletion comes first, so that a renewal works at `maxmemory`.
  releasePermit(s, limiter, name);
  if (leaseMs > 0) leasePermit(s, limiter, name, leaseMs);
  else if (!wasHeld) leaveLine(s, limiter, name);
  // Only callers that wait need an estimate.
  else if (isWanted) noteHold(s, limiter, hold, s.num(args[PERMIT_ARG.heldMs]));
  return wasHeld ? 1 : 0;
}
