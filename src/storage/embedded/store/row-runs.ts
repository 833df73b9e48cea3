/**
 * Job hashes grouped by ID timestamp, for cache locality.
 *
 * With a million jobs in one table, cache misses took a third of each operation. Here each run is a small `Map` for one
 * time range. A queue works at its two ends, so it touches two runs that fit the CPU cache, and no resize copies many
 * entries.
 *
 *     run        run        run ─┐
 *     [0, 5)     [5, 9)     [9, ∞)    keys by idOrderOf; only the last run accepts new keys
 *
 * Iterating the runs therefore gives insertion order. New keys older than the last run are stored elsewhere; see
 * key-map.ts.
 */

import type { Bytes } from "../../../protocol/bytes.ts";

class Run<V> {
  readonly rows: Map<Bytes, V> = new Map();
  /** The run's half-open range of ID order. */
  start: number;
  end = Number.POSITIVE_INFINITY;
  /** Kept in a dropped run so active iterators can continue. */
  next: Run<V> | undefined = undefined;

  constructor(start: number) {
    this.start = start;
  }
}

export class RowRuns<V> {
  /** Never empty. The ranges are contiguous from 0. */
  readonly #runs: Run<V>[] = [new Run<V>(0)];
  /** The most recently used run. */
  #near = this.#runs[0] as Run<V>;
  /** Upper bound on the order of stored keys. */
  #newest = -1;
  #size = 0;
  readonly #runRows: number;

  /** A new run starts when the last reaches `runRows` entries. */
  constructor(runRows: number) {
    this.#runRows = runRows;
  }

  get size(): number {
    return this.#size;
  }

  /** `order` is `idOrderOf(key)`, here and below. */
  get(order: number, key: Bytes): V | undefined {
    return this.#runFor(order).rows.get(key);
  }

  /** Returns false if the key is new but too old for the last run. */
  set(order: number, key: Bytes, value: V): boolean {
    let run = this.#runFor(order);
    if (run.next !== undefined && !run.rows.has(key)) return false;
    if (order > this.#newest) {
      this.#newest = order;
      if (run.rows.size >= this.#runRows) run = this.#begin(order, run);
    }
    const before = run.rows.size;
    run.rows.set(key, value);
    this.#size += run.rows.size - before;
    return true;
  }

  /** Returns whether the key existed. */
  delete(order: number, key: Bytes): boolean {
    const run = this.#runFor(order);
    if (!run.rows.delete(key)) return false;
    this.#size--;
    if (run.rows.size === 0 && this.#runs.length > 1) this.#drop(run);
    return true;
  }

  /** Iterates in insertion order. Entries may be added or removed meanwhile. */
  *entries(): Generator<[Bytes, V]> {
    for (let run = this.#runs[0]; run !== undefined; run = run.next) yield* run.rows;
  }

  #runFor(order: number): Run<V> {
    const near = this.#near;
    if (order >= near.start && order < near.end) return near;
    const found = this.#runs[this.#indexOf(order)] as Run<V>;
    this.#near = found;
    return found;
  }

  #indexOf(order: number): number {
    let low = 0;
    let high = this.#runs.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#runs[middle] as Run<V>).start <= order) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #begin(order: number, last: Run<V>): Run<V> {
    const run = new Run<V>(order);
    last.end = order;
    last.next = run;
    this.#runs.push(run);
    this.#near = run;
    return run;
  }

  /** Removes an empty run and gives its range to a neighbour, which must exist. */
  #drop(run: Run<V>): void {
    const index = this.#indexOf(run.start);
    const before = this.#runs[index - 1];
    const behind = this.#runs[index + 1];
    this.#runs.splice(index, 1);
    if (before !== undefined) {
      before.end = run.end;
      before.next = behind;
    } else if (behind !== undefined) behind.start = run.start;
    // The last run may have held IDs from a fast clock. All remaining IDs are older.
    if (behind === undefined) this.#newest = run.start - 1;
    this.#near = this.#runs[0] as Run<V>;
  }
}
