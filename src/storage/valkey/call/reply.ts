/**
 * Normalises library replies to `Reply`.
 *
 * Replies are read as bytes because UTF-8 decoding is lossy. RESP3 values take their RESP2 form: doubles become
 * strings, maps flat lists, booleans 1 or 0. Arrays come fresh from the parser and are converted in place.
 */

import type { Reply } from "../../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";

/** Exposes the method behind `toString("latin1")`, whose encoding lookup doubles the cost. */
interface Source extends Uint8Array {
  latin1Slice(from: number, to: number): Bytes;
}

/** Converts a reply to byte strings. Mutates arrays in place. */
export function normalReply(raw: unknown): Reply {
  // Fast path: about half of a job's fields are empty.
  if (raw instanceof Uint8Array) return raw.length === 0 ? "" : (raw as Source).latin1Slice(0, raw.length);
  if (Array.isArray(raw)) {
    for (let at = 0; at < raw.length; at++) raw[at] = normalReply(raw[at]);
    return raw as Reply[];
  }
  switch (typeof raw) {
    case "number":
      return Number.isInteger(raw) ? raw : doubleText(raw);
    case "string":
      return numberOrText(raw);
    case "boolean":
      return raw ? 1 : 0;
    case "bigint":
      return raw.toString();
    case "object":
      return raw === null ? null : flatReply(raw);
    default:
      return null;
  }
}

/** Bulk strings arrive as buffers, so a string only comes from a client configured to return numbers as strings. */
function numberOrText(raw: string): Reply {
  return /^-?\d{1,16}$/.test(raw) ? Number(raw) : bytesOf(raw);
}

function flatReply(raw: object): Reply {
  // Nested errors, as in an EXEC reply, become their message.
  if (raw instanceof Error) return bytesOf(raw.message);
  if (raw instanceof Set) return normalReply([...raw]);
  const entries: Iterable<readonly [unknown, unknown]> = raw instanceof Map ? raw : Object.entries(raw);
  const flat: Reply[] = [];
  for (const [key, value] of entries) {
    flat.push(typeof key === "string" ? bytesOf(key) : normalReply(key), normalReply(value));
  }
  return flat;
}

function doubleText(value: number): string {
  if (Number.isNaN(value)) return "nan";
  if (Number.isFinite(value)) return String(value);
  return value > 0 ? "inf" : "-inf";
}
