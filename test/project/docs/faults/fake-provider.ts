/** A provider that acts again unless it knows the idempotency key. It has the methods of the samples' sets and maps. */

export class FakeProvider {
  readonly #honoursKeys: boolean;
  #entries: { readonly key: unknown; readonly effect: unknown }[] = [];

  constructor({ honoursKeys }: { honoursKeys: boolean }) {
    this.#honoursKeys = honoursKeys;
  }

  /** What has happened and was not undone, in order. */
  get effects(): unknown[] {
    return this.#entries.map(({ effect }) => effect);
  }

  get size(): number {
    return this.#entries.length;
  }

  set(key: unknown, effect: unknown): void {
    if (!this.#honoursKeys || !this.has(key)) this.#entries.push({ key, effect });
  }

  add(key: unknown): void {
    this.set(key, true);
  }

  has(key: unknown): boolean {
    return typeof key === "string" && this.#entries.some((entry) => entry.key === key);
  }

  get(key: unknown): unknown {
    return this.#entries.find((entry) => entry.key === key)?.effect;
  }

  delete(key: unknown): boolean {
    if (!this.has(key)) return false;
    this.#entries = this.#entries.filter((entry) => entry.key !== key);
    return true;
  }
}
