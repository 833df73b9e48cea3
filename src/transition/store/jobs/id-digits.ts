/** Reads job IDs as numbers. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { BASE62_DIGITS } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";

/** An ID has two halves of this length, and each is far below 2^53. */
const HALF = 7;
const WHOLE = 14;

/** Returns the base-62 number from one position of an ID up to another. @cold */
export function digitsOfId(s: Server, id: Bytes, from: number, past: number): number {
  let value = 0;
  for (let i = from; i < past; i += 1) value = value * 62 + BASE62_DIGITS.indexOf(s.char(id, i));
  return value;
}

/** Whether a sorted set has one ID before another of the same score. Lua's `<` compares by locale. */
export function isIdBefore(s: Server, id: Bytes, other: Bytes): boolean {
  const lead = digitsOfId(s, id, 0, HALF) - digitsOfId(s, other, 0, HALF);
  return lead < 0 || (lead === 0 && digitsOfId(s, id, HALF, WHOLE) < digitsOfId(s, other, HALF, WHOLE));
}
