/** Reads the timestamp of an object that names an exact time. */

import { temporalKind } from "./temporal-kind.ts";

/**
 * The Unix ms of a `Date` from any realm, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. They are NaN for an
 * invalid `Date`. Returns `undefined` for any other value.
 */
export function exactMs(value: unknown): number | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (temporalKind(value) !== undefined) return (value as { readonly epochMilliseconds?: number }).epochMilliseconds;
  return typeof (value as Partial<Date>).getTime === "function" ? (value as Date).getTime() : undefined;
}
