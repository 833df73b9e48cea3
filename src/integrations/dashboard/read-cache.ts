/** Shares reads between viewers, so that server load does not depend on how many are watching. */

import type { Clock } from "../../core/engine/ports.ts";

const ENTRIES_MAX = 200;

/** Caches pending and recent results. Failures are not cached. */
export class ReadCache {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #entries = new Map<string, { value: Promise<unknown>; expiresAt: number }>();

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  get<Value>(key: string, read: () => Promise<Value>): Promise<Value> {
    const known = this.#entries.get(key);
    const now = this.#clock.now();
    if (known !== undefined && known.expiresAt > now) return known.value as Promise<Value>;
    for (const [old, { expiresAt }] of this.#entries) {
      if (expiresAt <= now || this.#entries.size >= ENTRIES_MAX) this.#entries.delete(old);
    }
    const entry = { value: read(), expiresAt: Number.POSITIVE_INFINITY };
    this.#entries.set(key, entry);
    entry.value.then(
      () => {
        entry.expiresAt = this.#clock.now() + this.#ttlMs;
      },
      () => {
        entry.expiresAt = 0;
      },
    );
    return entry.value;
  }

  clear(): void {
    this.#entries.clear();
  }
}
