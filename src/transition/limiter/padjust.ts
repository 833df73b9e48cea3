/** `PADJUST`: pauses a named limiter, or refunds a call that was not made. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPadjust } from "../check/limiter/padjust.generated.ts";
import { readSupply } from "../logic/limiter/supply.ts";
import { refundWindows } from "../logic/limiter/windows.ts";
import type { Server, TransitionReply } from "../server.ts";
import { allowLimiterWrites, limiterOf, pauseLimiter } from "../store/limits/permits.ts";

/** Positions in the arguments. */
const PAUSE_MS = 0;
const REFUND = 1;
const CHARGED_AT = 2;
const RATES = 3;

/** Keys: permits, waiting, deferred, usage. Arguments: pause, refund, time of the charge, rate limits. */
export function padjust(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPadjust(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const supply = readSupply(s, limiter, 0, args, RATES);
  const pauseMs = s.num(args[PAUSE_MS]);
  if (pauseMs > supply.pausedMs) pauseLimiter(s, limiter, pauseMs);
  if (args[REFUND] !== "0") {
    allowLimiterWrites(s, limiter);
    refundWindows(s, limiter, supply.windows, s.num(args[REFUND]), s.num(args[CHARGED_AT]));
  }
  return Math.max(pauseMs, supply.pausedMs);
}
