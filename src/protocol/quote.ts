/**
 * Formats an invalid value for an error message. Strings are escaped and truncated; objects show only their kind.
 */

import { printable } from "./printable.ts";

/** Maximum characters shown. Enough for an ID and most queue names. */
const SHOWN_MAX = 48;

/** A short and printable form of `value`. */
export function quote(value: unknown): string {
  if (typeof value === "string") {
    return printable(JSON.stringify(value.length > SHOWN_MAX ? `${value.slice(0, SHOWN_MAX)}…` : value));
  }
  if (value instanceof Uint8Array) return `a byte array of length ${value.length}`;
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? "an invalid Date" : "a Date";
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "function") return "a function";
  if (typeof value === "object" && value !== null) return Array.isArray(value) ? "an array" : "an object";
  return String(value);
}
