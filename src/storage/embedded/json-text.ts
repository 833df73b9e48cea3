/**
 * Encodes JSON strings in the canonical form shared by all engines, so event payloads are byte-identical.
 *
 * Input and output are UTF-8 byte strings. Each maximal invalid sequence becomes U+FFFD, per the Encoding Standard.
 * Only quotes, backslashes and control characters below 0x20 are escaped.
 */

import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";

const PLAIN = /^[ !#-[\]-\x7f]*$/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: exactly the control characters that JSON forbids.
const ESCAPED = /["\\\x00-\x1f]/g;

const SHORT: ReadonlyMap<string, string> = new Map([
  ['"', '\\"'],
  ["\\", "\\\\"],
  ["\b", "\\b"],
  ["\f", "\\f"],
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
]);

/** Encodes UTF-8 text as a quoted JSON string. */
export function jsonText(text: Bytes): Bytes {
  if (PLAIN.test(text)) return `"${text}"`;
  return `"${bytesOf(textOf(text)).replace(ESCAPED, escaped)}"`;
}

function escaped(character: string): string {
  return SHORT.get(character) ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
