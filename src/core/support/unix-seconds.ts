/** Detects a timestamp in Unix seconds, which as milliseconds would be a day in early 1970. */

/** In seconds, the years 2001 to 2286. */
const SECONDS_MIN = 1e9;
const SECONDS_MAX = 1e10;

/** Whether a value that should be Unix milliseconds is probably Unix seconds. */
export function looksLikeSeconds(value: unknown): value is number {
  return typeof value === "number" && value >= SECONDS_MIN && value < SECONDS_MAX;
}
