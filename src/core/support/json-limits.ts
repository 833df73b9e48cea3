/**
 * Checks JSON before it is parsed, in constant memory.
 *
 * `JSON.parse` rounds large integers silently, and a few megabytes of brackets exhaust a small heap. Syntax errors are
 * left to the parser.
 */

import { bytesFrom } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";

const DEPTH_MAX = 1000;

/** Objects and arrays per document. Each takes about 60 bytes of heap, however short its text is. */
const CONTAINERS_MAX = 1_000_000;

const NUMBER_LENGTH_MAX = 1000;

/** Describes the first exceeded limit as a predicate ("is nested ..."), or returns `undefined`. */
export function exceededJsonLimit(bytes: Uint8Array): string | undefined {
  let depth = 0;
  let containers = 0;
  for (let at = 0; at < bytes.length; at++) {
    const char = charAt(bytes, at);
    if (char === '"') at = closingQuote(bytes, at);
    else if (char === "]" || char === "}") depth--;
    else if (char === "[" || char === "{") {
      if (++depth > DEPTH_MAX) return `is nested more than ${DEPTH_MAX} levels deep`;
      if (++containers > CONTAINERS_MAX) return `has more than ${CONTAINERS_MAX} objects and arrays`;
    } else if (char >= "0" && char <= "9") {
      const number = numberAt(bytes, at);
      const sign = charAt(bytes, at - 1) === "-" ? "-" : "";
      if (!isKept(number))
        return `has a number that is too large to store exactly: write it as a string, ${quote(sign + number)}`;
      at += number.length - 1;
    }
  }
  return undefined;
}

function charAt(bytes: Uint8Array, at: number): string {
  return String.fromCharCode(bytes[at] ?? 0);
}

function closingQuote(bytes: Uint8Array, start: number): number {
  let at = start + 1;
  while (at < bytes.length && charAt(bytes, at) !== '"') at += charAt(bytes, at) === "\\" ? 2 : 1;
  return at;
}

function numberAt(bytes: Uint8Array, start: number): string {
  let end = start;
  while (end - start <= NUMBER_LENGTH_MAX && "0123456789.eE+-".includes(charAt(bytes, end))) end++;
  return bytesFrom(bytes.subarray(start, end));
}

/** Whole parts must keep their digits. Other digits, and numbers with an exponent, may be rounded as floating point. */
function isKept(text: string): boolean {
  const value = Number(text);
  if (text.length > NUMBER_LENGTH_MAX || value === Number.POSITIVE_INFINITY) return false;
  if (value <= Number.MAX_SAFE_INTEGER || !/^\d+(?:\.\d+)?$/.test(text)) return true;
  return value.toExponential().replace(/\.|e.*/g, "") === text.replace(".", "").replace(/0+$/, "");
}
