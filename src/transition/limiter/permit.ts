/** `PERMIT`: renews or releases a permit of a named limiter. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPermit } from "../check/limiter/permit.generated.ts";
import { DEFERRED, keepFor, PERMITS, RETURN_GRACE_MS, USAGE, WAITING } from "../logic/limiter/limiter-keys.ts";
import { numberIn, RATE_MS_MAX } from "../logic/rate-limit/limit.ts";
import type { Server, TransitionReply } from "../server.ts";

/** The average moves by this fraction of a difference, and one slow call counts as at most this many averages. */
const SMOOTHING = 4;

/** Updates the average time for which a permit is held. */
function noteHold(s: Server, usage: Bytes, stored: Bytes | false, heldMs: number): void {
  const average = numberIn(s, stored, RATE_MS_MAX, 0);
  const sum = average * (SMOOTHING - 1) + Math.min(heldMs, average * SMOOTHING);
  const next = average === 0 ? heldMs : Math.floor((2 * sum + SMOOTHING) / (2 * SMOOTHING));
  s.call("HSET", usage, "hold", Math.max(1, next));
  keepFor(s, usage, heldMs + RETURN_GRACE_MS);
}

/** Keys: permits, waiting, deferred, usage. Arguments: permit, lease or 0, time held. Returns 1 if it was held. */
export function permit(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPermit(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const permits = keys[PERMITS];
  const name = args[0];
  const leaseMs = s.num(args[1]);
  const deadline = call("ZSCORE", permits, name);
  const wasHeld = deadline !== false && s.scaled(deadline, 1) > s.now();
  const callers = call("ZCARD", keys[WAITING]) + call("ZCARD", keys[DEFERRED]);
  const hold = call("HGET", keys[USAGE], "hold");
  // A deletion comes first, so that a renewal works at `maxmemory`.
  call("ZREM", permits, name);
  if (leaseMs > 0) {
    call("ZADD", permits, s.now() + leaseMs, name);
    keepFor(s, permits, leaseMs);
  } else if (!wasHeld) call("ZREM", keys[WAITING], name);
  // Only callers that wait need an estimate.
  else if (callers > 0) noteHold(s, keys[USAGE], hold, s.num(args[2]));
  return wasHeld ? 1 : 0;
}
