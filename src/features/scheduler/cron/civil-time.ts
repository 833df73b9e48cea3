/**
 * Calendar arithmetic without time zones.
 *
 * Local times are represented as if they were UTC, in Unix ms. time-zone.ts applies offsets separately.
 */

import { DAY_MS } from "../../../core/support/duration.ts";

/** Searches end at the last second of the year 9998. */
export const CALENDAR_END_MS = 253_370_764_799_000;

/** Formats a timestamp as `YYYY-MM-DDTHH:MM:SS`. */
export function civilText(ms: number): string {
  const days = Math.floor(ms / DAY_MS);
  const seconds = Math.floor((ms - days * DAY_MS) / 1000);
  const { year, month, day } = civilDay(days);
  const time = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const date = [String(year).padStart(4, "0"), two(month), two(day)].join("-");
  return `${date}T${time.map(two).join(":")}`;
}

/**
 * Converts days since 1970 to a year, month and day, using 400-year Gregorian cycles. The calculation starts years in
 * March so that the leap day comes last.
 */
function civilDay(days: number): { readonly year: number; readonly month: number; readonly day: number } {
  const fromMarch = days + 719_468;
  const round = Math.floor(fromMarch / 146_097);
  const dayOfRound = fromMarch - round * 146_097;
  const yearOfRound = Math.floor(
    (dayOfRound - Math.floor(dayOfRound / 1460) + Math.floor(dayOfRound / 36_524) - Math.floor(dayOfRound / 146_096)) /
      365,
  );
  const dayOfYear = dayOfRound - (365 * yearOfRound + Math.floor(yearOfRound / 4) - Math.floor(yearOfRound / 100));
  const monthFromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
  return {
    year: yearOfRound + round * 400 + (month <= 2 ? 1 : 0),
    month,
    day: dayOfYear - Math.floor((153 * monthFromMarch + 2) / 5) + 1,
  };
}

function two(number: number): string {
  return String(number).padStart(2, "0");
}
