/**
 * The records in the arguments of `SAPPEND`, and the mapping from entry IDs to record IDs (docs/protocol/streams.md).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import {
  BASE62_DIGITS,
  ID_EPOCH_MS,
  RECORD_FIELDS_MAX,
  RECORD_MS_MAX,
  RECORD_NAMESPACE,
  RECORD_TAILS,
} from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";

/** Positions within a record. Names and values start at `RECORD_FIELDS_AT`. */
export const RECORD_MS = 1;
export const RECORD_TAIL = 2;
export const RECORD_COUNT = 3;
export const RECORD_FIELDS_AT = 4;

/** Maximum records per call, and fields per record. A record's 2000 values still fit on the Lua stack. */
const RECORDS_MAX = 1000;

/** The name of the first invalid argument from position `from` on, or an empty string. */
export function badRecords(s: Server, args: Bytes[], from: number): Bytes {
  let at = from;
  let count = 0;
  while (at < args.length) {
    count += 1;
    if (count > RECORDS_MAX || at + RECORD_FIELDS_AT > args.length) return "record";
    if (!s.branded(args[at]) || args[at].slice(0, 3) !== RECORD_NAMESPACE) return "id";
    if (!s.int(args[at + RECORD_MS], ID_EPOCH_MS, RECORD_MS_MAX)) return "ms";
    if (!s.int(args[at + RECORD_TAIL], 0, RECORD_TAILS - 1)) return "tail";
    if (!s.int(args[at + RECORD_COUNT], 0, RECORD_FIELDS_MAX)) return "count";
    at += RECORD_FIELDS_AT + 2 * s.num(args[at + RECORD_COUNT]);
  }
  return at > args.length ? "count" : "";
}

/**
 * Returns the record ID of an entry ID. Its 63 bits do not fit one number, so this is a long division in two parts.
 *
 * @cold
 */
export function recordIdAt(s: Server, ms: number, tail: number): Bytes {
  let high = ms - ID_EPOCH_MS;
  let low = tail;
  let digits = "";
  for (let i = 0; i < 11; i += 1) {
    const quotient = Math.floor(high / 62);
    const rest = (high - quotient * 62) * RECORD_TAILS + low;
    high = quotient;
    low = Math.floor(rest / 62);
    digits = `${s.char(BASE62_DIGITS, rest - low * 62)}${digits}`;
  }
  return `EVT${digits}`;
}
