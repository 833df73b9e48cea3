/** Finds text in a payload as it is stored, as an indented view shows it, and as its strings read without escapes. */

import { containsText } from "./job-filter.ts";

/** A string, an empty object or array, a punctuation mark, or white space. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|\{\}|\[\]|[{}[\],:]|\s+/g;

/** The JSON form of decoded data. A `bigint` becomes a string. */
export function shownJson(data: unknown): string {
  return JSON.stringify(data, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value)) ?? "";
}

/** Ignores case. */
export function payloadContains(json: string, part: string): boolean {
  const has = (text: string, wanted: string) =>
    containsText(text, wanted) || (text.includes("\\") && containsText(unescaped(text), wanted));
  if (has(json, part)) return true;
  const oneLine = (text: string) => text.replace(/([{[,])\s+|(?<!\s)\s+(?=[}\]])/g, "$1 ");
  return /\s/.test(part) && has(oneLine(json.replace(TOKEN, spaced)), oneLine(part));
}

/** Puts a space wherever an indented view has a space or a line break. */
function spaced(token: string): string {
  if (token.length > 1 || token === '"') return token.trimStart();
  return "}]".includes(token) ? ` ${token}` : `${token} `.trimStart();
}

function unescaped(json: string): string {
  return json.replace(/\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g, (escape) => JSON.parse(`"${escape}"`) as string);
}
