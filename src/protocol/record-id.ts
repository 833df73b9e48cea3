/**
 * Converts between a record's branded ID and its stream entry ID.
 *
 *     EVT000xY9Wvvcd  =  1704117200000-1620567
 *                        └─────┬─────┘ └──┬──┘
 *                   Unix milliseconds     node and sequence, the 22 low bits of the id's number
 *
 * The mapping preserves order: within a stream, entry order, ID byte order and generation order agree. Entry IDs are
 * compared as two numbers, not as strings: `…-9` comes before `…-10`.
 */

import { EchoMQError } from "./errors.ts";
import { exactMs } from "./exact-ms.ts";
import { assertValidId, decodeId, encodeId, NODE_BITS, SEQUENCE_BITS } from "./id.ts";
import { quote } from "./quote.ts";
import { ID_EPOCH_MS, RECORD_MS_MAX, RECORD_NAMESPACE, RECORD_TAILS } from "./shared-values.ts";

const TAIL_BITS = BigInt(NODE_BITS + SEQUENCE_BITS);

/** The maximum second part of an entry ID derived from a generated ID. */
export const ENTRY_TAIL_MAX = RECORD_TAILS - 1;

const ENTRY_ID = /^(\d{1,16})-(\d{1,16})$/;

/**
 * Returns the stream entry ID for a record ID.
 *
 * @throws EchoMQError `invalid_id` for a malformed ID, or `kind` for a namespace other than `EVT`.
 */
export function entryIdOf(id: string): string {
  const text = assertRecordId(id);
  const value = decodeId(text);
  const tail = BigInt.asUintN(Number(TAIL_BITS), value);
  return `${Number(value >> TAIL_BITS) + ID_EPOCH_MS}-${tail}`;
}

/** The record ID for a stream entry ID; `undefined` if no generated ID maps to it. */
export function recordIdOf(entryId: string): string | undefined {
  const match = ENTRY_ID.exec(entryId);
  const ms = Number(match?.[1]);
  const tail = Number(match?.[2]);
  if (match === null || ms < ID_EPOCH_MS || ms > RECORD_MS_MAX || tail > ENTRY_TAIL_MAX) return undefined;
  return encodeId(RECORD_NAMESPACE, (BigInt(ms - ID_EPOCH_MS) << TAIL_BITS) | BigInt(tail));
}

/**
 * The lowest ID for a timestamp. Use it as a read bound or to date a record explicitly.
 *
 * @param at a `Date`, an exact time of Temporal, or Unix ms. Fractions are truncated.
 * @throws EchoMQError `invalid_option` for a time before 2024 or after 2093.
 */
export function firstRecordIdAt(at: Date | number | { readonly epochMilliseconds: number }): string {
  const ms = Math.floor(exactMs(at) ?? Number(at));
  if (ms >= ID_EPOCH_MS && ms <= RECORD_MS_MAX)
    return encodeId(RECORD_NAMESPACE, BigInt(ms - ID_EPOCH_MS) << TAIL_BITS);
  throw new EchoMQError("invalid_option", `${quote(at)} is not a timestamp from 2024-01-01 to 2093-09-06`);
}

/** Returns the ID as a string. Throws like {@link entryIdOf}. */
export function assertRecordId(id: unknown): string {
  const text = assertValidId(id);
  if (text.startsWith(RECORD_NAMESPACE)) return text;
  throw new EchoMQError("kind", `A stream record ID must be in the ${RECORD_NAMESPACE} namespace, not ${quote(id)}`, {
    details: { id },
  });
}
