/**
 * `LIMITS`: sets the queue's concurrency limit and rate limit.
 *
 * Usage is kept unless the duration or algorithm changes, so raising a limit allows only the difference. Any rate
 * change ends the queue's cooldown, and the next claim re-evaluates it. Writing the same rate again does not. A removal
 * always does, because that is how to end the back-off of a queue without a rate.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLimits } from "../check/operator/limits.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { clearBackoff, clearCooldown, typeCheckBackoffs, typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import { burstOf, changesCounting } from "../store/limits/rate-arithmetic.ts";
import { clearWindowCount, forgetSpent, typeCheckRates } from "../store/limits/rates.ts";
import { clearSetting, clearSettings, readSettings, writeSettings } from "../store/settings.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";
import { typeCheckLeases } from "../store/states/leases.ts";

/** The position of `max` in the stored rate. */
const MAX = 2;

/** Sets or removes the rate limit. */
function setRate(s: Server, base: Bytes, args: Bytes[]): void {
  const before = readSettings(s, base, ["duration", "burst", "max"]);
  const burst = burstOf(args, 1);
  const isAnew = args[1] === "0" || changesCounting(before, args[2], burst);
  if (!isAnew && before[MAX] === args[1]) return;
  clearCooldown(s, base, "");
  clearBackoff(s, base, "");
  clearWindowCount(s, base);
  if (isAnew) forgetSpent(s, base, "");
  clearSettings(s, base, ["max", "duration", "burst"]);
  if (args[1] === "0") return;
  writeSettings(s, base, ["max", args[1], "duration", args[2]]);
  if (burst !== "") writeSettings(s, base, ["burst", burst]);
}

/** Keys: meta, limiter, wake, base. Arguments: concurrency, max, duration, way, burst, part. Returns 1. */
export function limits(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLimits(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[3];
  const change = beginChange(s, base);
  typeCheckCooldowns(s, base);
  typeCheckBackoffs(s, base);
  typeCheckRates(s, base);
  typeCheckLeases(s, base);
  if (args[5] !== "rate") {
    clearSetting(s, base, "concurrency");
    if (args[0] !== "0") writeSettings(s, base, ["concurrency", args[0]]);
  }
  if (args[5] !== "concurrency") setRate(s, base, args);
  noteClaimable(change);
  endChange(s, change);
  return 1;
}
