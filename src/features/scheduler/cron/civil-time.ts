/**
 * Calendar arithmetic without time zones.
 *
 * Local times are represented as if they were UTC, in Unix ms. time-zone.ts applies offsets separately.
 */

/** Searches end at the last second of the year 9998. */
export const CALENDAR_END_MS = 253_370_764_799_000;

/** Formats a timestamp as `YYYY-MM-DDTHH:MM:SS`. */
export function civilText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19);
}
