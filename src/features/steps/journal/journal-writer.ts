/** Stores a run's journal changes in order, one write at a time. Changes that arrive meanwhile share the next write. */

import type { Change } from "./journal.ts";

/**
 * A write takes no further group once it has this many changes or bytes. Two full groups and the marks must fit in one
 * `SSAVE`.
 */
const CHANGES_PER_WRITE = 498;
const BYTES_PER_WRITE = 2 ** 20;

interface Group {
  readonly changes: readonly Change[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** The journal writes of one run. */
export class JournalWriter {
  readonly #write: (changes: Change[]) => Promise<void>;
  readonly #defer: (flush: () => void) => void;
  #groups: Group[] = [];
  #isWriting = false;
  /** After a failed write, later ones fail too, so that the journal has no gaps. */
  #failure: { readonly error: unknown } | undefined;

  /** `defer` decides how long the first change waits for others. */
  constructor(write: (changes: Change[]) => Promise<void>, defer: (flush: () => void) => void) {
    this.#write = write;
    this.#defer = defer;
  }

  /** Stores changes, atomically unless they are more than one write takes. The first ones are then stored last. */
  async save(changes: readonly Change[]): Promise<void> {
    if (changes.length <= CHANGES_PER_WRITE) return await this.#saveGroup(changes);
    await Promise.all([this.save(changes.slice(CHANGES_PER_WRITE)), this.save(changes.slice(0, CHANGES_PER_WRITE))]);
  }

  #saveGroup(changes: readonly Change[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#groups.push({ changes, resolve, reject });
      if (this.#isWriting) return;
      this.#isWriting = true;
      this.#defer(() => void this.#flush());
    });
  }

  async #flush(): Promise<void> {
    while (this.#groups.length > 0) {
      const groups = this.#takeBatch();
      try {
        if (this.#failure !== undefined) throw this.#failure.error;
        // The server applies deletions first, so each field is sent once.
        const latest = new Map<string, Change>();
        for (const { changes } of groups) for (const change of changes) latest.set(change[0], change);
        await this.#write([...latest.values()]);
        for (const { resolve } of groups) resolve();
      } catch (error) {
        this.#failure = { error };
        for (const { reject } of groups) reject(error);
      }
    }
    this.#isWriting = false;
  }

  #takeBatch(): Group[] {
    let [taken, count, bytes] = [0, 0, 0];
    for (const { changes } of this.#groups) {
      if (count >= CHANGES_PER_WRITE || bytes >= BYTES_PER_WRITE) break;
      taken += 1;
      count += changes.length;
      for (const [, value] of changes) bytes += value.length;
    }
    return this.#groups.splice(0, taken);
  }
}
