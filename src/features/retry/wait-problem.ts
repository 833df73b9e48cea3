/** Finds waits of `snooze` and `RateLimitError` that are valid, but probably a provider's value in the wrong unit. */

import { DAY_MS } from "../../core/support/duration.ts";
import type { Control } from "./control-error.ts";
import { waitMs } from "./retry-after.ts";

/** A reset time in Unix seconds, read as a duration in ms, is about three weeks. */
const RATE_LIMIT_DAYS_MAX = 14;

const ADVICE = 'Pass the response itself, a Date, or a duration such as "30s".';

/** Describes the likely mistake, as a predicate of its job, for the warning `suspicious_wait`. */
export function waitProblem(control: Control | undefined, now: number): string | undefined {
  if (control === undefined || !("ms" in control)) return undefined;
  const ms = waitMs(control, now);
  if (control.kind !== "delay" && ms > RATE_LIMIT_DAYS_MAX * DAY_MS) {
    const lift = `echomq resume QUEUE${control.kind === "limitLane" ? " --lane NAME" : ""} --lift-rate-limit`;
    return `threw a RateLimitError of ${Math.round(ms / DAY_MS)} days. ${ADVICE} To end the wait, run "${lift}".`;
  }
  if (control.source === "unitless") return `asked to wait for a text without a unit, which means ${ms} ms. ${ADVICE}`;
  if (control.kind !== "delay" && ms === 0) return `threw a RateLimitError of 0 ms, so nothing waits. ${ADVICE}`;
  return undefined;
}
