/**
 * Writes and reads the record of what a JSON value has lost (docs/protocol/payload.md#lost-parts).
 *
 * The record follows the value as whitespace, which every JSON parser skips. A member would be data to earlier releases
 * and other clients, so it would fail their strict schemas, and an array has no place for one.
 *
 *     []  +  {"count":1} in UTF-8, each byte as four digits of base 4, the highest first
 *
 * Stored values outlive the program that wrote them, so never change the meaning of a record.
 */

import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { bytesFrom, bytesOf, textOf } from "../../protocol/bytes.ts";
import { LOST, type Loss, type Losses, lossOf, lostValue } from "./lost-parts.ts";

const DIGITS = " \t\n\r";

/** Tells a record from the line break or indentation with which another producer may end its JSON. */
const START = "\t\r\t\r";

/** The four digits of each byte. */
const BYTE_DIGITS = Array.from({ length: 256 }, (_, byte) =>
  [6, 4, 2, 0].map((shift) => DIGITS[(byte >> shift) & 3]).join(""),
);

/** Returns the text that follows the JSON of a value with these losses. */
export function lossRecord(losses: Losses): string {
  return START + Array.from(bytesOf(JSON.stringify(losses)), (char) => BYTE_DIGITS[char.charCodeAt(0)]).join("");
}

/** The length that losses with JSON of this length take in a record. */
export function recordLength(jsonLength: number): number {
  return 4 * jsonLength;
}

/** Returns why nothing of a value is in this JSON, for a reader that shows the text. Its `{}` is no data. */
export function lossOfJson(json: string): Loss | undefined {
  return /^(?:\{\}|null)\t/.test(json) && recordedLosses(json) === LOST ? lossOf(lostValue()) : undefined;
}

/** Returns the losses that valid JSON ends with, or `undefined`. Any producer may have written them. */
export function recordedLosses(json: string): unknown {
  if (json.charCodeAt(json.length - 1) > 0x20) return undefined;
  const record = json.slice(json.trimEnd().length);
  if (!record.startsWith(START)) return undefined;
  const bytes = new Uint8Array(Math.ceil((record.length - START.length) / 4));
  for (let at = START.length; at < record.length; at++) {
    const place = (at - START.length) >> 2;
    bytes[place] = 4 * (bytes[place] ?? 0) + DIGITS.indexOf(record.charAt(at));
  }
  return unlessThrown((): unknown => JSON.parse(textOf(bytesFrom(bytes))));
}
