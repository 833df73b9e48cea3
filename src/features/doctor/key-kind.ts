/** Parses a key into its `spec/keys.json` type and name. Names may contain colons, so longer types are tried first. */

import type { Bytes } from "../../protocol/bytes.ts";
import { KEY_TYPES, KEY_VALKEY_TYPES } from "../../protocol/registry.generated.ts";

/** A type of `spec/keys.json`. */
export type KeyType = (typeof KEY_TYPES)[number];

/** A key defined by the protocol. */
export interface KeyKind {
  readonly type: KeyType;
  /** The variable part of the key, or empty. */
  readonly name: Bytes;
  /** The expected Valkey data type. */
  readonly valkey: string;
}

const LONGEST_FIRST = KEY_TYPES.toSorted((a, b) => b.length - a.length);

/** Built on demand, because most processes never need them. */
const PATTERNS = new Map<KeyType, RegExp>();

/** Classifies the suffix after `emq:{q}:`. Returns `undefined` for an unknown key. */
export function keyKind(suffix: Bytes): KeyKind | undefined {
  for (const type of LONGEST_FIRST) {
    const match = PATTERNS.getOrInsertComputed(type, patternOf).exec(suffix);
    if (match !== null) return { type, name: match[1] ?? "", valkey: KEY_VALKEY_TYPES[type] };
  }
  return undefined;
}

function patternOf(type: KeyType): RegExp {
  const source = type.replaceAll(/<(\w+)>|[^<]+/g, (text, part) => {
    if (part === undefined) return RegExp.escape(text);
    return part === "id" ? "([A-Z]{3}[0-9A-Za-z]{11})" : "([^{}\\0]+)";
  });
  return new RegExp(`^${source}$`, "s");
}
