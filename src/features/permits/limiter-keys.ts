/**
 * The keys of a limiter: `emq:{limiter:<name>}:permits…`, or `emq:{limiter:<name>:<key>}:permits…` for one key's copy.
 *
 * The prefix keeps a limiter apart from a queue of the same name. Each copy has its own hash tag, so that the copies
 * spread over a cluster. In a queue, the jobs that wait for one copy form a line, named `<name>:<key>`.
 */

import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { baseKey } from "../../protocol/key.ts";
import { PERMIT_KEY } from "../../transition/positions.generated.ts";

const KEY_TYPES = ["permits", "permits:waiting", "permits:usage"];

/** Names one copy of a limiter. */
export function lineOf(name: string, key: string | undefined): Bytes {
  return bytesOf(`${escaped(name)}:${escaped(key ?? "")}`);
}

/** The reverse of {@link lineOf}. */
export function parseLine(line: Bytes): { readonly limiter: string; readonly key: string | undefined } {
  const [limiter = "", key = ""] = textOf(line).split(":").map(unescaped);
  return { limiter, key: key === "" ? undefined : key };
}

/** The keys of the commands that release, adjust and count a line's permits. */
export function limiterKeys(line: Bytes): Bytes[] {
  const base = baseKey(`limiter:${line.endsWith(":") ? line.slice(0, -1) : line}`);
  return KEY_TYPES.map((type) => base + type);
}

/** The keys of `PTAKE` and `POFFER`. */
export function requestKeys(line: Bytes): Bytes[] {
  const keys = limiterKeys(line);
  return [...keys, `${keys[PERMIT_KEY.permits]}:lanes`];
}

/** Percent-encodes the separator and the characters that a hash tag cannot hold. */
function escaped(text: string): string {
  return text.replaceAll(/[%:{}\0]/g, encodeURIComponent);
}

function unescaped(text: string): string {
  return text.replaceAll(/%(?:25|3A|7B|7D|00)/g, decodeURIComponent);
}
