/**
 * Keeps a stored schedule's start where an upsert's `startDate` is not meant as a new one.
 *
 * `startDate: new Date()` in a deploy script would otherwise restart the period at each deploy, and a monthly job that
 * is deployed weekly would never run.
 */

import { TimeZone } from "./cron/time-zone.ts";
import { Recurrence } from "./recurrence.ts";
import type { RepeatPlan } from "./scheduler-options.ts";
import { hasSameDays } from "./time-of-day.ts";
import { periodOf } from "./zone-change.ts";

/** How long a deploy may take from `new Date()` to its upsert. */
const PRESENT_MS = 10 * 60_000;

/** Whether a plan starts at the present moment. The caller's own clock judges that, so skew does not matter. */
export function isPresent({ recurrence, hasExactStart }: RepeatPlan, callerMs: number): boolean {
  const { start = 0 } = recurrence.rule;
  // A time on the full minute was chosen, unless the clock shows it right now.
  const ageMsMax = start % 60_000 === 0 ? 1000 : PRESENT_MS;
  return hasExactStart && start <= callerMs && start > callerMs - ageMsMax;
}

/** Gives a plan the start of the stored rule, if that has begun earlier and has the same period. */
export function withKeptStart(plan: RepeatPlan, old: Recurrence | undefined): RepeatPlan {
  const { rule } = plan.recurrence;
  const start = old?.rule.start;
  if (old === undefined || start === undefined || start >= (rule.start ?? 0)) return withKeptLocalTime(plan, old);
  if (periodOf(old.rule) !== periodOf(rule) && !hasSameDays(old.rule, rule)) return plan;
  const local = old.rule.local ?? start + new TimeZone(rule.tz ?? "UTC").offsetAt(start);
  return { ...plan, recurrence: new Recurrence({ ...rule, start, ...(rule.local !== undefined && { local }) }) };
}

/** A start that is a timestamp names another local time in each zone. A calendar interval keeps the one that it has. */
export function withKeptLocalTime(plan: RepeatPlan, old: Recurrence | undefined): RepeatPlan {
  const { rule } = plan.recurrence;
  const local = old?.rule.local;
  if (plan.hasLocalStart || rule.local === undefined || local === undefined || rule.start !== old?.rule.start)
    return plan;
  return { ...plan, recurrence: new Recurrence({ ...rule, local }) };
}
