/**
 * Encrypts a job's last error or the reason for its cancellation, and decrypts those in a job hash.
 *
 * The server and parents act on a few fixed sentences in it. Those stay in clear, and all text between them is
 * encrypted.
 */

import { cutBytes, ENDING_MARK, withoutFrames } from "../../core/support/error-text.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import {
  CALL_DEADLINE_REASON,
  CLEAN_UP_FAILED_PREFIX,
  CRASHED_ERROR,
  DEADLINE_REASON,
  DISCARDED_PREFIX,
  NO_REASON,
} from "../../protocol/shared-values.ts";
import { hasSealedText, isSealedText, type StoredTexts } from "../payload/stored-texts.ts";
import { openBlocked } from "./blocked-state.ts";
import { hasRejection, parseJobError } from "./job-error.ts";

/** A longer text would not fit into the 4 KiB that the history keeps, and cannot be decrypted once it is cut. */
const TEXT_BYTES_MAX = 2600;

/** An event has only the first KiB of a text, so this much of its start is encrypted separately. */
const START_BYTES = 600;

/** The code and the innermost cause are at the end of a text, so a long one loses its middle. */
const END_BYTES = 800;

/** Splits a text around its fixed sentences, which get the odd positions. */
const FIXED = new RegExp(
  `(${[
    `^(?:${CLEAN_UP_FAILED_PREFIX}(?:${CRASHED_ERROR}$)?|${DISCARDED_PREFIX})`,
    `(?:^|${ENDING_MARK})(?:(?:${CRASHED_ERROR}|${NO_REASON}|${CALL_DEADLINE_REASON})$|${DEADLINE_REASON}(?:\\n|$))`,
  ].join("|")})`,
);

/** Returns the stored form of a job's error. */
export function sealError(error: Bytes, texts: StoredTexts, id: string): Bytes {
  if (!texts.isEncrypting || isSealedText(error)) return error;
  const parts = error.split(FIXED);
  const bytesMax = TEXT_BYTES_MAX / parts.filter((part, at) => at % 2 === 0 && part !== "").length;
  const seal = (part: Bytes): Bytes => {
    const text = fitted(part, bytesMax);
    const start = cutBytes(text, START_BYTES);
    const isRejection = hasRejection(parseJobError(part));
    return texts.seal(start, { scope: id, isRejection }) + texts.seal(text.slice(start.length), { scope: id });
  };
  return parts.map((part, at) => (at % 2 === 0 ? seal(part) : part)).join("");
}

/** Returns the stored form of a cancellation's reason, which becomes the job's error. A stored form stays as it is. */
export function sealReason(reason: string, texts: StoredTexts, id: string): string {
  return texts.isEncrypting ? textOf(sealError(bytesOf(reason), texts, id)) : reason;
}

const SEALED_FIELDS = ["last_error", "cancel", "blocked"];

/** Returns the fields of a job hash with its last error, its cancellation's reason and its block decrypted. */
export function openErrors(row: ReadonlyMap<string, Bytes>, texts: StoredTexts): ReadonlyMap<string, Bytes> {
  let opened: Map<string, Bytes> | undefined;
  for (const field of SEALED_FIELDS) {
    const value = row.get(field) ?? "";
    if (!hasSealedText(value)) continue;
    opened ??= new Map(row);
    opened.set(field, field === "blocked" ? openBlocked(value, texts) : texts.openBytes(value));
  }
  return opened ?? row;
}

function fitted(text: Bytes, bytesMax: number): Bytes {
  const short = text.length <= bytesMax ? text : withoutFrames(text);
  if (short.length <= bytesMax) return short;
  const endBytes = Math.min(END_BYTES, Math.floor(bytesMax / 2));
  const end = short.slice(-endBytes).replace(/^[\x80-\xbf]+/, "");
  return `${cutBytes(short, Math.floor(bytesMax) - endBytes)}...${end}`;
}
