/** Formats durations and times for people. */

import type { DurationText } from "./duration.ts";

/** Largest first, for the shortest output. */
const UNITS = [
  ["w", 604_800_000],
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
] as const;

/** The duration in its largest unit: `7d`, `90m`. */
export function durationText(ms: number): DurationText {
  const unit = UNITS.find(([, size]) => ms > 0 && ms % size === 0);
  return unit === undefined ? `${ms}ms` : `${ms / unit[1]}${unit[0]}`;
}

/** Formats elapsed time in its two largest units, such as `3h 5m`. Returns `0s` below one second. */
export function spanText(ms: number): string {
  const parts: string[] = [];
  let left = ms;
  for (const [unit, size] of UNITS.slice(1)) {
    const count = Math.floor(left / size);
    left -= count * size;
    if (count > 0 || parts.length > 0) parts.push(`${count}${unit}`);
  }
  return parts.slice(0, 2).join(" ") || "0s";
}

/** Formats a timestamp in ISO 8601, or as its number if it is beyond the range of a `Date`. */
export function isoText(ms: number): string {
  return new Date(ms).toJSON() ?? String(ms);
}
