/**
 * The keyspace's map. Job hashes are grouped in runs by ID timestamp; other keys are sharded by last byte.
 *
 * Late job hashes, such as those from an old export, are stored with the other keys. Each part preserves insertion
 * order.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { idOrderOf } from "./row-key.ts";
import { RowRuns } from "./row-runs.ts";
import { SHARDS, ShardedMap } from "./sharded-map.ts";

/** Job hashes per run. Two runs fit one core's cache, and a full run fills its table. */
const RUN_ROWS = 16_384;

/** The shards, plus one part for job hashes. */
export const PARTS: number = SHARDS + 1;

export class KeyMap<V> {
  readonly #rows: RowRuns<V>;
  readonly #others = new ShardedMap<V>(0);
  /** Job hashes stored in the shards. At 0, no second lookup is needed. */
  #lateRows = 0;

  constructor(runRows: number = RUN_ROWS) {
    this.#rows = new RowRuns(runRows);
  }

  get size(): number {
    return this.#rows.size + this.#others.size;
  }

  get(key: Bytes): V | undefined {
    const order = idOrderOf(key);
    if (order < 0) return this.#others.get(key);
    const row = this.#rows.get(order, key);
    return row === undefined && this.#lateRows > 0 ? this.#others.get(key) : row;
  }

  set(key: Bytes, value: V): void {
    const order = idOrderOf(key);
    if (order >= 0 && !this.#isLate(key)) {
      if (this.#rows.set(order, key, value)) return;
      this.#lateRows++;
    }
    this.#others.set(key, value);
  }

  /** Returns whether the key existed. */
  delete(key: Bytes): boolean {
    const order = idOrderOf(key);
    if (order < 0) return this.#others.delete(key);
    if (this.#rows.delete(order, key)) return true;
    if (this.#lateRows === 0 || !this.#others.delete(key)) return false;
    this.#lateRows--;
    return true;
  }

  /** Entries of one part, 0 to {@link PARTS} - 1, in insertion order. */
  entriesOf(part: number): IterableIterator<[Bytes, V]> {
    return part < SHARDS ? this.#others.entriesOf(part) : this.#rows.entries();
  }

  #isLate(key: Bytes): boolean {
    return this.#lateRows > 0 && this.#others.get(key) !== undefined;
  }
}
