/**
 * Base-62 encoding of integers.
 *
 * The alphabet is in byte order, so equal-length strings sort numerically. ID order, and therefore job order, depends
 * on this. Digits are looked up in pairs, and no bigint is needed below 2^53.
 */

import { BASE62_DIGITS } from "./shared-values.ts";

const BASE = BASE62_DIGITS.length;
const PAIR_BASE = BASE * BASE;

/** All two-digit strings, indexed by value. */
const PAIRS: readonly string[] = [...BASE62_DIGITS].flatMap((high) => [...BASE62_DIGITS].map((low) => high + low));

/** Digit values by ASCII code; -1 for other characters. */
const DIGIT_OF = new Int8Array(128).fill(-1);
for (let digit = 0; digit < BASE; digit++) DIGIT_OF[BASE62_DIGITS.charCodeAt(digit)] = digit;

/** Encodes `value` in exactly `count` digits. It must be a non-negative safe integer below 62^`count`. */
export function base62(value: number, count: number): string {
  let text = "";
  let left = value;
  let missing = count;
  for (; missing >= 2; missing -= 2) {
    // Subtracting the remainder first keeps the division exact.
    const low = left % PAIR_BASE;
    text = `${PAIRS[low]}${text}`;
    left = (left - low) / PAIR_BASE;
  }
  return missing === 1 ? BASE62_DIGITS.charAt(left) + text : text;
}

/** Decodes up to 8 digits in the range [`from`, `to`). Returns -1 for an invalid digit. */
export function fromBase62(text: string, from: number, to: number): number {
  let value = 0;
  for (let at = from; at < to; at++) {
    const digit = DIGIT_OF[text.charCodeAt(at)] ?? -1;
    if (digit < 0) return -1;
    value = value * BASE + digit;
  }
  return value;
}

/** Adds a non-negative safe integer to the base-62 number at the end of `codes` in place. It must not overflow. */
export function addBase62(codes: Uint8Array, amount: number): void {
  for (let at = codes.length - 1, carry = amount; carry > 0; at--) {
    const sum = carry + (DIGIT_OF[codes[at] ?? 0] ?? 0);
    const digit = sum % BASE;
    codes[at] = BASE62_DIGITS.charCodeAt(digit);
    carry = (sum - digit) / BASE;
  }
}
