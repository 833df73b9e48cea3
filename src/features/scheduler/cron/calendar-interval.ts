/**
 * An interval of days, weeks, months or years in local time. Every occurrence is counted from the start, so the 31st
 * comes back after a shorter month.
 *
 * It is stored as a pattern, which releases up to 0.12 refuse to run. They would ignore a new member of the rule, fire
 * once and end the schedule.
 */

import { DAY_MS } from "../../../core/support/duration.ts";
import { temporalAsText } from "../../../core/support/time-values.ts";
import { assertTemporal, localMsOf, plainTime } from "./plain-time.ts";

/** Searches end at the last second of the year 9998. */
export const CALENDAR_END_MS = 253_370_764_799_000;

/** A stored pattern is this prefix and the interval as the user wrote it. */
export const CALENDAR_PREFIX = "@calendar ";

/** The units are those of durations, and months and years. A bare `M` is a month only in ISO 8601. */
const TEXT = /^(?:([1-9]\d{0,3}) ?(d|days?|w|wks?|weeks?|mos?|months?|y|yrs?|years?)|P([1-9]\d{0,3})([DWMY]))$/i;

/** The length of an interval. One of the two is 0. */
export interface CalendarInterval {
  readonly days: number;
  readonly months: number;
}

/** The local times of a schedule, represented as UTC. */
export interface LocalTimes {
  readonly isEveryHour: boolean;
  nextAfter(localMs: number): number | undefined;
}

/** Parses 1 to 9999 of one calendar unit; `undefined` for any other value. */
export function calendarInterval(every: unknown): CalendarInterval | undefined {
  const text = temporalAsText(every);
  const [, count, unit] = (typeof text === "string" ? TEXT.exec(text.trim()) : null)?.filter(Boolean) ?? [];
  if (unit === undefined) return undefined;
  const length = Number(count) * (/^w/i.test(unit) ? 7 : /^y/i.test(unit) ? 12 : 1);
  return /^[dw]/i.test(unit) ? { days: length, months: 0 } : { days: 0, months: length };
}

/** The interval in a stored pattern as the user wrote it; `undefined` for a cron pattern. */
export function calendarText(pattern: unknown): string | undefined {
  const isCalendar = typeof pattern === "string" && pattern.startsWith(CALENDAR_PREFIX);
  return isCalendar ? pattern.slice(CALENDAR_PREFIX.length) : undefined;
}

/** The local times of an interval, of which the first is `startMs`. */
export function calendarTimes({ days, months }: CalendarInterval, startMs: number): LocalTimes {
  if (months > 0) assertTemporal("An interval of months");
  const start = months > 0 ? plainTime(startMs) : undefined;
  const timeAt = (index: number): number =>
    start === undefined ? startMs + index * days * DAY_MS : localMsOf(start.add({ months: index * months }));
  return {
    isEveryHour: false,
    nextAfter(localMs) {
      // No month is longer than 31 days, so this estimate is never too late.
      let index = Math.max(0, Math.floor((localMs - startMs) / ((days + months * 31) * DAY_MS)));
      let nextMs = timeAt(index);
      while (nextMs <= localMs) nextMs = timeAt(++index);
      return nextMs <= CALENDAR_END_MS ? nextMs : undefined;
    },
  };
}
