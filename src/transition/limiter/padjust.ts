/** `PADJUST`: pauses or resumes a named limiter, or refunds a call that was not made. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPadjust } from "../check/limiter/padjust.generated.ts";
import { withoutDeferredKey } from "../logic/limiter/deferred-key.ts";
import { readSupply } from "../logic/limiter/supply.ts";
import { refundWindows } from "../logic/limiter/windows.ts";
import { PADJUST_ARG } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { allowLimiterWrites, limiterOf, pauseLimiter, resumeLimiter } from "../store/limits/permits.ts";

/** Keys: permits, waiting, usage. Arguments: pause, refund, time of the charge, rate limits. */
export function padjust(s: Server, given: Bytes[], args: Bytes[]): TransitionReply {
  const keys = withoutDeferredKey(given);
  const rejection = checkPadjust(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const supply = readSupply(s, limiter, 0, args, PADJUST_ARG.rest);
  const isResumed = args[PADJUST_ARG.pauseMs] === "";
  const pauseMs = isResumed ? 0 : s.num(args[PADJUST_ARG.pauseMs]);
  if (isResumed) resumeLimiter(s, limiter);
  if (pauseMs > supply.pausedMs) pauseLimiter(s, limiter, pauseMs);
  if (args[PADJUST_ARG.refund] !== "0") {
    allowLimiterWrites(s, limiter);
    refundWindows(
      s,
      limiter,
      supply.charges,
      supply.windows,
      s.num(args[PADJUST_ARG.refund]),
      s.num(args[PADJUST_ARG.chargedAt]),
    );
  }
  return isResumed ? 0 : Math.max(pauseMs, supply.pausedMs);
}
