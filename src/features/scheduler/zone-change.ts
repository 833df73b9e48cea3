/**
 * Carries a schedule's next occurrence into another time zone, so that no local time is repeated or lost.
 *
 * The new rule alone cannot do that: at 10:00 UTC, 09:00 has passed in Berlin and is still to come in New York.
 */

import { DAY_MS } from "../../core/support/duration.ts";
import { calendarInterval, calendarText } from "./cron/calendar-interval.ts";
import { TimeZone } from "./cron/time-zone.ts";
import { Recurrence, type RecurrenceRule } from "./recurrence.ts";

/** Whether two rules have the same local times, and so differ at most in their zone, `dst` or spelling. */
export function hasSameLocalTimes(old: RecurrenceRule, rule: RecurrenceRule): boolean {
  const hasSameStart = old.start === rule.start || localStart(old) === localStart(rule);
  return hasSameStart && old.offset === rule.offset && periodOf(old) === periodOf(rule);
}

/** Returns the occurrence of `to` that takes the place of one of `from`. It can be in the past. */
export function movedOccurrence(atMs: number, from: Recurrence, to: Recurrence): number | undefined {
  const { offset = 0, start: _, ...unbounded } = to.rule;
  const oldMs = atMs - offset;
  const localMs = localTimeOf(oldMs, from.rule) + startShiftMs(from.rule, to.rule);
  if (to.rule.every !== undefined) return to.next(localMs + offset - 1);
  const zone = zoneOf(to.rule);
  // If both readings of a repeated time run, the first of them may have done so already.
  const isUnmoved = from.repeated === "both" && oldMs + zone.offsetAt(oldMs) === localMs;
  // The first run keeps its local time too, even if that is now before a start that was given as a timestamp.
  const movedMs = new Recurrence(unbounded).next((isUnmoved ? oldMs : zone.timestampOf(localMs)) - 1);
  return movedMs === undefined ? undefined : movedMs + offset;
}

/** The local time that an occurrence stands for: 02:30 for one that a clock change has shifted to 03:30. */
function localTimeOf(atMs: number, rule: RecurrenceRule): number {
  const { fromMs, offsetMs, beforeMs } = zoneOf(rule).segmentAt(atMs);
  const { tz: _, start: __, offset: ___, ...localRule } = rule;
  const skippedMs = atMs + beforeMs;
  const isInGap = skippedMs < fromMs + offsetMs && rule.missing !== "skip";
  return isInGap && new Recurrence(localRule).next(skippedMs - 1) === skippedMs ? skippedMs : atMs + offsetMs;
}

/** The same start can have another local time in the new rule. An interval's nth occurrence then stays the nth. */
function startShiftMs(old: RecurrenceRule, rule: RecurrenceRule): number {
  const shiftMs = rule.every === undefined && rule.local === undefined ? 0 : localStart(rule) - localStart(old);
  // A short month can end up to three days before the shifted day.
  return shiftMs !== 0 && calendarInterval(calendarText(rule.pattern))?.months ? shiftMs - 4 * DAY_MS : shiftMs;
}

function localStart(rule: RecurrenceRule): number {
  const { start, local } = rule;
  return local ?? (start === undefined ? Number.NaN : start + zoneOf(rule).offsetAt(start));
}

/**
 * Names an interval or pattern. Whole days in ms equal the same days in a zone, because `every: "1d"` becomes those
 * when it gains a `tz`.
 */
export function periodOf({ every, pattern }: RecurrenceRule): string | undefined {
  const interval = every === undefined ? calendarInterval(calendarText(pattern)) : { days: every / DAY_MS, months: 0 };
  return interval === undefined ? pattern : `${interval.months}/${interval.days}`;
}

function zoneOf({ tz = "UTC" }: RecurrenceRule): TimeZone {
  return new TimeZone(tz);
}
