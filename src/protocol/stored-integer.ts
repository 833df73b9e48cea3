/**
 * Parses the integers in stored fields.
 *
 * They are canonical decimals, with one exception. On Redis 7.2.0 to 7.2.4, the scripts of releases up to 0.3.0 stored
 * multiples of 100,000,000 with an exponent, such as `9e+8` or `1.8e+12`. Those values outlive a server upgrade.
 */

import type { Bytes } from "./bytes.ts";

const DECIMAL = /^(?:0|[1-9]\d{0,15})$/;
const EXPONENT = /^[1-9]\.?\d*e\+\d\d?$/;
const TEXT_MAX = 16;
const ROUND = 100_000_000;

/** Returns a stored integer from 0 to 2^53 - 1, or `undefined` if the text is anything else. */
export function storedInteger(text: Bytes): number | undefined {
  const number = Number(text);
  const isValid = DECIMAL.test(text) || (text.length <= TEXT_MAX && EXPONENT.test(text) && number % ROUND === 0);
  return isValid && Number.isSafeInteger(number) ? number : undefined;
}
