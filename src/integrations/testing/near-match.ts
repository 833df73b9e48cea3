/**
 * Matches a value against a partial pattern and reports differences. Omitted properties match anything, array lengths
 * must be equal, and matchers such as `expect.any(String)` are supported.
 */

import { temporalAsText } from "../../core/support/time-values.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { temporalKind } from "../../protocol/temporal-kind.ts";

/** Maximum differences reported per comparison. */
export const DIFFERENCES_MAX = 10;

/** Maximum characters shown per value. */
const SHOWN_MAX = 120;

/** A difference between a value and its pattern. */
export interface Difference {
  /** The property path, such as `data.to` or `data.items[2]`. */
  readonly path: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

/** An asymmetric matcher, as in Jest and Vitest. */
interface Matcher {
  asymmetricMatch(value: unknown): boolean;
  toString(): string;
}

/** Returns up to {@link DIFFERENCES_MAX} differences, or none if `actual` matches `pattern`. */
export function differences(pattern: unknown, actual: unknown, path: string): Difference[] {
  if (Object.is(pattern, actual) || isSameInstant(pattern, actual)) return [];
  if (isMatcher(pattern) && pattern.asymmetricMatch(actual)) return [];
  if (Array.isArray(pattern) && Array.isArray(actual) && pattern.length === actual.length) {
    const ofItems = [...pattern.entries()].flatMap(([at, item]) => differences(item, actual[at], `${path}[${at}]`));
    return ofItems.slice(0, DIFFERENCES_MAX);
  }
  if (!isPlain(pattern) || !isPlain(actual)) return [{ path, expected: pattern, actual }];
  return Object.entries(pattern)
    .flatMap(([name, part]) => differences(part, actual[name], path === "" ? name : `${path}.${name}`))
    .slice(0, DIFFERENCES_MAX);
}

/** A short and printable form of a value. */
export function shown(value: unknown): string {
  const text = unlessThrown(() => (isMatcher(value) ? String(value) : JSON.stringify(value, plain))) ?? String(value);
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}

/** Compares dates by timestamp and Temporal values by text, even after JSON serialization. */
function isSameInstant(pattern: unknown, actual: unknown): boolean {
  if (temporalKind(pattern) !== undefined) return String(pattern) === temporalAsText(actual);
  if (!(pattern instanceof Date)) return false;
  return (typeof actual === "string" || actual instanceof Date) && new Date(actual).getTime() === pattern.getTime();
}

function isPlain(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === "[object Object]" && !isMatcher(value);
}

function isMatcher(value: unknown): value is Matcher {
  return (
    typeof value === "object" && value !== null && typeof (value as Partial<Matcher>).asymmetricMatch === "function"
  );
}

/** Values that JSON cannot represent. */
function plain(_: string, value: unknown): unknown {
  if (isMatcher(value)) return String(value);
  if (typeof value === "bigint" || typeof value === "function" || typeof value === "symbol") return String(value);
  return value;
}
