/**
 * Carries a schedule's next occurrence to a new time of day, so that each period still has one run.
 *
 * The new rule alone cannot do that: at 10:00, a run at 09:00 has happened and one at 12:00 is still to come. Keeping
 * the date cannot either, because it would run a job that moves from 23:00 to 02:00 at noon.
 */

import { DAY_MS } from "../../core/support/duration.ts";
import { calendarInterval, calendarText } from "./cron/calendar-interval.ts";
import { daysOfPattern } from "./cron/cron-pattern.ts";
import { TimeZone } from "./cron/time-zone.ts";
import type { Recurrence, RecurrenceRule } from "./recurrence.ts";

/** How far a pattern's run can move: by up to a day for its time, and by 26 hours for its zone. */
const PATTERN_MOVE_MS_MAX = 3 * DAY_MS;

/** Whether two rules run once a day at most, and on the same days or at the same interval. */
export function hasSameDays(old: RecurrenceRule, rule: RecurrenceRule): boolean {
  const days = daysOf(old);
  return days !== undefined && days === daysOf(rule);
}

/**
 * Returns the occurrence of `to` that is nearest to one of `from`. It can be in the past. Returns `undefined` if there
 * is none within a day, as when an interval starts on another day.
 */
export function nearestOccurrence(atMs: number, from: Recurrence, to: Recurrence): number | undefined {
  const reachMs = isCron(from.rule) && isCron(to.rule) ? PATTERN_MOVE_MS_MAX : DAY_MS;
  const near: number[] = [];
  for (let ms = to.next(atMs - reachMs); ms !== undefined && ms < atMs + reachMs; ms = to.next(ms)) near.push(ms);
  // A tie stays on its date, so that a move by 12 hours and its rollback cancel out.
  const date = localDate(atMs, from.rule);
  const daysAway = (ms: number): number => Math.abs(localDate(ms, to.rule) - date);
  return near.toSorted((a, b) => Math.abs(a - atMs) - Math.abs(b - atMs) || daysAway(a) - daysAway(b))[0];
}

/** Names the days on which a rule runs; `undefined` if it has several times a day, or no fixed one. */
function daysOf(rule: RecurrenceRule): string | undefined {
  const { every = 0, pattern = "" } = rule;
  const { days, months } = calendarInterval(calendarText(pattern)) ?? { days: every / DAY_MS, months: 0 };
  if (isCron(rule)) return daysOfPattern(pattern);
  if (!Number.isInteger(days)) return undefined;
  return days === 1 ? daysOfPattern("@daily") : `${months}/${days}`;
}

function isCron({ pattern }: RecurrenceRule): boolean {
  return pattern !== undefined && calendarText(pattern) === undefined;
}

function localDate(ms: number, { tz = "UTC" }: RecurrenceRule): number {
  return Math.floor((ms + new TimeZone(tz).offsetAt(ms)) / DAY_MS);
}
