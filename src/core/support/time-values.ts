/**
 * The objects that options take for a time: a `Date`, and Temporal's values.
 *
 * The types describe Temporal's values by their tag, so that our declarations compile in a project whose `lib` lacks
 * Temporal.
 */

import { temporalKind } from "../../protocol/temporal-kind.ts";

export { exactMs } from "../../protocol/exact-ms.ts";

/** A `Temporal.Duration`. It means the same as its text, so a day has 24 hours. */
export interface TemporalDuration {
  readonly [Symbol.toStringTag]: "Temporal.Duration";
  toString(): string;
}

/** A `Temporal.Instant` or `Temporal.ZonedDateTime`. */
export interface TemporalTime {
  readonly [Symbol.toStringTag]: "Temporal.Instant" | "Temporal.ZonedDateTime";
  readonly epochMilliseconds: number;
}

/** A `Temporal.PlainDate` or `Temporal.PlainDateTime`. */
export interface TemporalLocalTime {
  readonly [Symbol.toStringTag]: "Temporal.PlainDate" | "Temporal.PlainDateTime";
}

/** A `Date`, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export type ExactTime = Date | TemporalTime;

/** The deepest option is the like of `limits.names.welcome.duration`. This bound also ends a cycle. */
const OPTIONS_DEPTH_MAX = 5;

/** Replaces a Temporal value with its ISO 8601 text, which is also what JSON stores. Returns any other value as is. */
export function temporalAsText<Value>(value: Value): Exclude<Value, TemporalDuration | TemporalTime> | string;
export function temporalAsText(value: unknown): unknown {
  return temporalKind(value) === undefined ? value : String(value);
}

/** Applies {@link temporalAsText} throughout a value that holds only options, so that it can be cloned. */
export function cloneableOptions<Options>(options: Options, depth = 0): Options {
  if (typeof options !== "object" || options === null || depth > OPTIONS_DEPTH_MAX) return options;
  if (Object.getPrototypeOf(options) !== Object.prototype) return temporalAsText(options) as Options;
  const entries = Object.entries(options).map(([name, value]: [string, unknown]) => [
    name,
    cloneableOptions(value, depth + 1),
  ]);
  return Object.fromEntries(entries) as Options;
}
