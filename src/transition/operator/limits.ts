/**
 * `LIMITS`: sets the queue's concurrency limit and rate limit.
 *
 * Usage is kept unless the duration or algorithm changes, so raising a limit allows only the difference. Any rate
 * change ends the queue's cooldown, and the next claim re-evaluates it.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLimits } from "../check/operator/limits.generated.ts";
import { burstOf, changesCounting } from "../logic/rate-limit/rate.ts";
import type { Server, TransitionReply } from "../server.ts";
import { activeKey } from "../store/keys.ts";
import { clearCooldown, typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import { clearWindowCount, forgetSpent, typeCheckRates } from "../store/limits/rates.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Sets or removes the rate limit. */
function setRate(s: Server, keys: Bytes[], args: Bytes[]): void {
  const call = s.call;
  const base = keys[3];
  const before = call("HMGET", keys[0], "duration", "burst");
  const burst = burstOf(args, 1);
  const isAnew = args[1] === "0" || changesCounting(before, args[2], burst);
  clearCooldown(s, base, "");
  clearWindowCount(s, base);
  if (isAnew) forgetSpent(s, base, "");
  call("HDEL", keys[0], "max", "duration", "burst");
  if (args[1] === "0") return;
  call("HSET", keys[0], "max", args[1], "duration", args[2]);
  if (burst !== "") call("HSET", keys[0], "burst", burst);
}

/** Keys: meta, limiter, wake, base. Arguments: concurrency, max, duration, way, burst, part. Returns 1. */
export function limits(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLimits(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[3];
  const open = isOpen(s, base);
  typeCheckCooldowns(s, base);
  typeCheckRates(s, base);
  call("ZCARD", activeKey(base));
  if (args[5] !== "rate") {
    call("HDEL", keys[0], "concurrency");
    if (args[0] !== "0") call("HSET", keys[0], "concurrency", args[0]);
  }
  if (args[5] !== "concurrency") setRate(s, keys, args);
  wakeIfClaimable(s, base, open);
  return 1;
}
