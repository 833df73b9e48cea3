/**
 * Tracks queue keys whose Valkey type differs from the one the protocol specifies.
 *
 * Such a key must fail an operation before any write, even if the operation would not reach it. Checking every key
 * would double the cost. Transitions always write correct types, so only plain commands are tracked, and the usual cost
 * is one comparison.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { DERIVED_KEYS } from "../../protocol/derived-keys.generated.ts";
import { queueFromKey, splitQueueKey } from "../../protocol/key.ts";
import { KEY_TYPES, KEY_VALKEY_TYPES } from "../../protocol/registry.generated.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";
import type { Keyspace } from "./store/keyspace.ts";
import type { Value } from "./store/value.ts";

/** Number of tracked keys at which stale ones are pruned. */
const KEYS_KEPT = 1024;

/** A key type with a variable part. */
interface Pattern {
  readonly before: string;
  readonly after: string;
  readonly valkeyType: string;
}

const FIXED: Map<string, string> = new Map();
const PATTERNS: Pattern[] = [];
for (const type of KEY_TYPES) {
  const [before = "", after] = type.split(/<[a-z]+>/);
  if (after === undefined) FIXED.set(type, KEY_VALKEY_TYPES[type]);
  else PATTERNS.push({ before, after, valkeyType: KEY_VALKEY_TYPES[type] });
}
// Longest suffix first, because `job:<id>:logs` also matches `job:<id>`.
PATTERNS.sort((one, other) => other.after.length - one.after.length);

export class ForeignKeys {
  readonly #keyspace: Keyspace;
  readonly #keys: Set<Bytes> = new Set();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** May return a false positive, but never a false negative. */
  get any(): boolean {
    return this.#keys.size > 0;
  }

  /** Checks a value written by a plain command. */
  note(key: Bytes, value: Value): void {
    const expected = valkeyTypeOf(key);
    if (expected === undefined) return;
    if (expected === value.type) this.#keys.delete(key);
    else this.#keys.add(key);
    if (this.#keys.size > KEYS_KEPT) this.#dropOthers();
  }

  /** Whether an operation with these declared keys could access a wrongly typed key. */
  concern(command: Verb, keys: readonly Bytes[]): boolean {
    let base = "";
    for (const key of keys) {
      if (key.endsWith("}:")) base = key;
      else if (this.#isForeign(key)) return true;
    }
    if (base === "" || queueFromKey(base, "") === undefined) return false;
    for (const type of DERIVED_KEYS[command]) {
      if (this.#isForeign(base + type)) return true;
    }
    return false;
  }

  #isForeign(key: Bytes): boolean {
    if (!this.#keys.has(key)) return false;
    const value = this.#keyspace.find(key);
    if (value !== undefined && value.type !== valkeyTypeOf(key)) return true;
    this.#keys.delete(key);
    return false;
  }

  #dropOthers(): void {
    for (const key of this.#keys) this.#isForeign(key);
  }
}

/** The type that the protocol specifies for a key; `undefined` for non-queue keys. */
function valkeyTypeOf(key: Bytes): string | undefined {
  const type = splitQueueKey(key)?.type;
  if (type === undefined) return undefined;
  const fixed = FIXED.get(type);
  if (fixed !== undefined) return fixed;
  return PATTERNS.find(({ before, after }) => fits(type, before, after))?.valkeyType;
}

function fits(type: string, before: string, after: string): boolean {
  return type.length > before.length + after.length && type.startsWith(before) && type.endsWith(after);
}
