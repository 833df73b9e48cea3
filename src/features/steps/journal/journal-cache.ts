/** Keeps the large journals of the jobs that a worker has resumed most recently, up to a size in bytes. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { JournalFields } from "./journal-reader.ts";

/** What a field costs in memory besides its text. */
const FIELD_BYTES = 80;

/** The default size. A folder shares the worker's heap, and is quick to read again, so it gets a smaller one. */
export function defaultCacheBytes({ kind, isInMemory }: Engine): number {
  return (kind === "embedded" && isInMemory === false ? 16 : 64) * 2 ** 20;
}

/** The cache of one worker. Its content is only a starting point, which every read checks against the server. */
export class JournalCache {
  readonly #bytesMax: () => number;
  /** Oldest first. */
  readonly #journals = new Map<string, { readonly fields: JournalFields; readonly bytes: number }>();
  #bytes = 0;

  /** `bytesMax` is a function, because the kind of store is known only once it is open. */
  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  /** Removes and returns a job's journal. */
  take(id: string): JournalFields | undefined {
    const cached = this.#journals.get(id);
    this.#journals.delete(id);
    this.#bytes -= cached?.bytes ?? 0;
    return cached?.fields;
  }

  put(id: string, fields: JournalFields): void {
    this.take(id);
    let bytes = 0;
    for (const [field, value] of fields) bytes += field.length + value.length + FIELD_BYTES;
    if (bytes > this.#bytesMax()) return;
    this.#journals.set(id, { fields, bytes });
    this.#bytes += bytes;
    for (const oldest of this.#journals.keys()) {
      if (this.#bytes <= this.#bytesMax()) break;
      this.take(oldest);
    }
  }
}
