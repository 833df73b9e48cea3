/**
 * Formats an invalid value for an error message. Strings are escaped and truncated, and lose a connection's
 * password. Objects show only their kind.
 */

import { printable } from "./printable.ts";
import { temporalKind } from "./temporal-kind.ts";
import { withoutPasswords } from "./without-passwords.ts";

/** Maximum characters shown. Enough for an ID and most queue names. */
const SHOWN_MAX = 48;

/** A short and printable form of `value`. */
export function quote(value: unknown): string {
  if (typeof value === "string") {
    const text = withoutPasswords(value);
    return printable(JSON.stringify(text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text));
  }
  if (temporalKind(value) !== undefined) return `the Temporal.${temporalKind(value)} ${quote(String(value))}`;
  if (value instanceof Uint8Array) return `a byte array of length ${value.length}`;
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? "an invalid Date" : "a Date";
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "function") return "a function";
  if (typeof value === "object" && value !== null) return Array.isArray(value) ? "an array" : "an object";
  return String(value);
}
