/**
 * Implements `WATCH`: detects writes to watched keys.
 *
 * A write reports either its key or the value it mutates, so a watch tracks both. A rolled-back operation counts as a
 * write, which costs the client one retry.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Keyspace } from "./store/keyspace.ts";
import type { Value } from "./store/value.ts";

export interface Watch {
  add(keys: readonly Bytes[]): void;
  readonly size: number;
  /** Whether any watched key was modified or expired since it was watched. */
  isBroken(): boolean;
  /** Stops watching. Idempotent. */
  close(): void;
}

class KeyWatch implements Watch {
  readonly #watches: Watches;
  readonly #keys = new Map<Bytes, Value | undefined>();
  isTouched = false;

  constructor(watches: Watches) {
    this.#watches = watches;
  }

  get size(): number {
    return this.#keys.size;
  }

  add(keys: readonly Bytes[]): void {
    for (const key of keys) if (!this.#keys.has(key)) this.#keys.set(key, this.#watches.enter(this, key));
  }

  isBroken(): boolean {
    if (this.isTouched) return true;
    for (const [key, value] of this.#keys) if (this.#watches.hasChanged(key, value)) return true;
    return false;
  }

  close(): void {
    for (const [key, value] of this.#keys) this.#watches.leave(this, key, value);
    this.#keys.clear();
    this.isTouched = false;
  }
}

/** All watches of one engine. */
export class Watches {
  readonly #keyspace: Keyspace;
  /** Watches by key and by the value that the key held. */
  readonly #subjects: Map<Bytes | Value, Set<KeyWatch>> = new Map();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  open(): Watch {
    return new KeyWatch(this);
  }

  /** Starts watching a key and returns its value. */
  enter(watch: KeyWatch, key: Bytes): Value | undefined {
    const value = this.#keyspace.find(key);
    this.#add(key, watch);
    if (value !== undefined) this.#add(value, watch);
    this.#keyspace.undo.onTouch ??= (subject) => this.#touch(subject);
    return value;
  }

  /** Whether the key's value was replaced. This also detects expiry. */
  hasChanged(key: Bytes, value: Value | undefined): boolean {
    return this.#keyspace.find(key) !== value;
  }

  leave(watch: KeyWatch, key: Bytes, value: Value | undefined): void {
    this.#remove(key, watch);
    if (value !== undefined) this.#remove(value, watch);
    if (this.#subjects.size === 0) this.#keyspace.undo.onTouch = undefined;
  }

  #touch(subject: Bytes | Value): void {
    for (const watch of this.#subjects.get(subject) ?? []) watch.isTouched = true;
  }

  #add(subject: Bytes | Value, watch: KeyWatch): void {
    const watches = this.#subjects.get(subject);
    if (watches === undefined) this.#subjects.set(subject, new Set([watch]));
    else watches.add(watch);
  }

  #remove(subject: Bytes | Value, watch: KeyWatch): void {
    const watches = this.#subjects.get(subject);
    if (watches?.delete(watch) && watches.size === 0) this.#subjects.delete(subject);
  }
}
