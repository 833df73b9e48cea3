/**
 * `LIMITS`: sets the queue's concurrency limit and rate limit.
 *
 * Usage carries over, so raising a limit allows only the difference. Any rate
 * change ends the queue's cooldown, and the next claim re-evaluates it. Writing the same rate again does not. A removal
 * always does, because that is how to end the back-off of a queue without a rate.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLimits } from "../check/operator/limits.generated.ts";
import { LIMITS_ARG, LIMITS_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { clearBackoff, clearCooldown, typeCheckBackoffs, typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import { hasRecordChanged, RECORD_CHANGED, replaceDeclared } from "../store/limits/declared.ts";
import { burstOf, changesCounting, RULE } from "../store/limits/rate-arithmetic.ts";
import { clearWindowCount, convertUsage, typeCheckRates } from "../store/limits/rates.ts";
import { clearSetting, clearSettings, readSettings, writeSettings } from "../store/settings.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";
import { typeCheckLeases } from "../store/states/leases.ts";

/** Sets or removes the rate limit. */
function setRate(s: Server, base: Bytes, args: Bytes[]): void {
  const before = readSettings(s, base, RULE.all);
  const burst = burstOf(args, LIMITS_ARG.max);
  const isAnew = args[LIMITS_ARG.max] === "0" || changesCounting(before, args[LIMITS_ARG.duration], burst);
  if (!isAnew && before[RULE.max] === args[LIMITS_ARG.max]) return;
  clearCooldown(s, base, "");
  clearBackoff(s, base, "");
  clearWindowCount(s, base);
  if (isAnew) convertUsage(s, base, "", before, args[LIMITS_ARG.max], args[LIMITS_ARG.duration], burst);
  clearSettings(s, base, ["max", "duration", "burst"]);
  if (args[LIMITS_ARG.max] === "0") return;
  writeSettings(s, base, ["max", args[LIMITS_ARG.max], "duration", args[LIMITS_ARG.duration]]);
  if (burst !== "") writeSettings(s, base, ["burst", burst]);
}

/** Keys: meta, limiter, wake, base. Arguments: concurrency, max, duration, way, burst, part. Returns 1. */
export function limits(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLimits(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[LIMITS_KEY.base];
  if (hasRecordChanged(s, base, args, LIMITS_ARG.recordWas)) return s.error(RECORD_CHANGED);
  const change = beginChange(s, base);
  typeCheckCooldowns(s, base);
  typeCheckBackoffs(s, base);
  typeCheckRates(s, base);
  typeCheckLeases(s, base);
  const part = args[LIMITS_ARG.part];
  if (part === "both" || part === "concurrency") {
    clearSetting(s, base, "concurrency");
    if (args[LIMITS_ARG.concurrency] !== "0") writeSettings(s, base, ["concurrency", args[LIMITS_ARG.concurrency]]);
  }
  if (part === "both" || part === "rate") setRate(s, base, args);
  replaceDeclared(s, base, args, LIMITS_ARG.recordWas);
  noteClaimable(change);
  endChange(s, change);
  return 1;
}
