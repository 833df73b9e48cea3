/** Reads members of a JSON object identically on every engine. It does not validate the JSON and never raises. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Longer names and values are truncated. Every value that transitions read is shorter. */
const MEMBER_BYTES_MAX = 256;

/** Only this many bytes of an object are scanned. */
const SCAN_BYTES_MAX = 65536;

function isJsonSpace(byte: Bytes): boolean {
  return byte === " " || byte === "\n" || byte === "\r" || byte === "\t";
}

function nestingChange(byte: Bytes): number {
  if (byte === "{" || byte === "[") return 1;
  return byte === "}" || byte === "]" ? -1 : 0;
}

/** Returns the JSON text of a top-level member without whitespace, or an empty string if there is none. */
export function jsonMember(s: Server, object: Bytes, member: Bytes): Bytes {
  const quoted = `"${member}"`;
  if (object.indexOf(quoted) < 0) return "";
  const stop = Math.min(object.length, SCAN_BYTES_MAX);
  let depth = 0;
  let isInString = false;
  let isEscaped = false;
  let isWanted = false;
  let piece = "";
  for (let i = 0; i < stop; i += 1) {
    const byte = s.char(object, i);
    if (!isInString && depth === 1 && (byte === ":" || byte === "," || byte === "}")) {
      if (isWanted) return piece;
      isWanted = byte === ":" && piece === quoted;
      piece = "";
    } else if (depth > 0 && piece.length < MEMBER_BYTES_MAX && (isInString || !isJsonSpace(byte))) {
      piece = `${piece}${byte}`;
    }
    if (isEscaped) isEscaped = false;
    else if (byte === '"') isInString = !isInString;
    else if (isInString) isEscaped = byte === "\\";
    else depth += nestingChange(byte);
  }
  return "";
}

/** Returns an integer member, `absent` if there is none, or -1 if it is not an integer from 0 to `most`. */
export function integerMember(s: Server, object: Bytes, member: Bytes, most: number, absent: number): number {
  const value = jsonMember(s, object, member);
  if (value === "") return absent;
  return s.int(value, 0, most) ? s.num(value) : -1;
}
