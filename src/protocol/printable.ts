/** Makes untrusted text safe for terminals and logs. */

import { bytesOf } from "./bytes.ts";

/**
 * Replaces control characters, including those that reverse the text direction, with `\uXXXX` escapes. Compact JSON
 * stays valid and keeps its value.
 */
export function printable(text: string): string {
  return text.replace(
    /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Quotes text as one shell word, for suggested commands. Control characters need the `$'…'` of bash and zsh. */
export function shellWord(text: string): string {
  if (/^(?!=)[\w@%+=:,./-]+$/.test(text)) return text;
  if (printable(text) === text) return `'${text.replaceAll("'", `'\\''`)}'`;
  // What `\u` means depends on the shell's locale, so this escapes bytes.
  const escaped = bytesOf(text).replace(/[^\w .-]/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, "0")}`);
  return `$'${escaped}'`;
}
