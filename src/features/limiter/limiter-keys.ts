/**
 * The keys of a limiter: `emq:{limiter:<name>}:permits…`, or `emq:{limiter:<name>:<key>}:permits…` for one key's copy.
 *
 * The prefix keeps a limiter apart from a queue of the same name. Each copy has its own hash tag, so that the copies
 * spread over a cluster.
 */

import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { baseKey } from "../../protocol/key.ts";

const KEY_TYPES = ["permits", "permits:waiting", "permits:deferred", "permits:usage"];

/** The keys of `ACQUIRE` and `PERMIT`. */
export function limiterKeys(name: string, key: string | undefined): Bytes[] {
  const base = baseKey(bytesOf(`limiter:${escaped(name)}${key === undefined ? "" : `:${escaped(key)}`}`));
  return KEY_TYPES.map((type) => base + type);
}

/** Percent-encodes the separator and the characters that a hash tag cannot hold. */
function escaped(text: string): string {
  return text.replaceAll(/[%:{}\0]/g, encodeURIComponent);
}
