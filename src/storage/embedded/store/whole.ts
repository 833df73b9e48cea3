/**
 * 64-bit integers: a `number` when exact, otherwise a `bigint`.
 *
 * Nearly all are below 2^53. Each value has one representation, so `===` and `<` both work.
 */

import type { Bytes } from "../../../protocol/bytes.ts";

export type Whole = number | bigint;

export const INTEGER_MAX = 2n ** 63n - 1n;
export const INTEGER_MIN = -(2n ** 63n);
export const UNSIGNED_MAX = 2n ** 64n - 1n;

/** Integers with this many digits are always exact as a `number`. */
const SAFE_DIGITS = 15;

/** Maximum length of a signed 64-bit decimal, including the sign. */
const SIGNED_TEXT_MAX = 20;

const LOOSE = /^[ \t\n\v\f\r]*([+-]?)([0-9]+)$/;
const CANONICAL = /^(?:0|-?[1-9][0-9]*)$/;

/** Converts a `bigint` to its canonical representation. */
export function exactOf(value: bigint): Whole {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

/** Parses a canonical signed 64-bit decimal; `undefined` if invalid. */
export function wholeOf(text: Bytes): Whole | undefined {
  if (text.length > SIGNED_TEXT_MAX || !CANONICAL.test(text)) return undefined;
  if (text.length <= SAFE_DIGITS) return Number(text);
  const value = BigInt(text);
  return value < INTEGER_MIN || value > INTEGER_MAX ? undefined : exactOf(value);
}

/**
 * Parses an unsigned 64-bit ID part or cursor; `undefined` if invalid. Like `strtoull`, accepts leading spaces, signs
 * and zeros.
 */
export function unsignedOf(text: Bytes): Whole | undefined {
  if (text.length <= SAFE_DIGITS && CANONICAL.test(text)) return text.startsWith("-") ? undefined : Number(text);
  const [, sign = "", digits = ""] = LOOSE.exec(text) ?? [];
  if (digits === "" || (sign === "-" && wholeOf(text) !== undefined)) return undefined;
  const value = BigInt(digits);
  if (value > UNSIGNED_MAX) return undefined;
  return exactOf(sign === "-" ? BigInt.asUintN(64, -value) : value);
}

/** Adds one. The caller rules out overflow. */
export function increased(value: Whole): Whole {
  return typeof value === "number" && value < Number.MAX_SAFE_INTEGER ? value + 1 : exactOf(BigInt(value) + 1n);
}

/** Subtracts one. The caller rules out underflow. */
export function decreased(value: Whole): Whole {
  return typeof value === "number" ? value - 1 : exactOf(value - 1n);
}
