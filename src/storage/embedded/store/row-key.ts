/**
 * Recognizes job hash keys, which end in `:job:` and a 14-byte ID.
 */

import { fromBase62 } from "../../../protocol/base62.ts";
import type { Bytes } from "../../../protocol/bytes.ts";

const ROW_TAIL_BYTES = 19;
const COLON = 0x3a;
const LETTER_J = 0x6a;

/** Digits in an ID, and how many give its timestamp to about 3.5 ms. */
const ID_DIGITS = 11;
const LOW_DIGITS = 4;

/** Whether a key looks like a job hash key. */
export function isRowKey(key: Bytes): boolean {
  const tail = key.length - ROW_TAIL_BYTES;
  return key.charCodeAt(tail) === COLON && key.charCodeAt(tail + 1) === LETTER_J;
}

/** A number that increases with the job ID's timestamp; -1 for other keys. */
export function idOrderOf(key: Bytes): number {
  if (!isRowKey(key)) return -1;
  return fromBase62(key, key.length - ID_DIGITS, key.length - LOW_DIGITS);
}
