/**
 * A reference to a large value that stays in a folder's files, so that it takes no heap (folder/values/).
 *
 * Commands move references without reading them, and a rollback restores only references. Keys, field names and the
 * members of sets are compared all the time, so they are always strings.
 */

import type { Bytes } from "../../../protocol/bytes.ts";

/** Values of at least this length stay on disk. A reference takes about a quarter of that. */
export const STORED_FROM_BYTES = 256;

export interface ValueSource {
  textOf(text: DiskValue): Bytes;
}

/** Several keys may share one, because a snapshot changes only its address. */
export class DiskValue {
  readonly #source: ValueSource;
  address: number;
  readonly length: number;
  /** The CRC-32 of its bytes, signed so that V8 stores it inline; `undefined` once they are known to be lost. */
  sum: number | undefined;

  constructor(source: ValueSource, { address, length, sum }: Pick<DiskValue, "address" | "length" | "sum">) {
    this.#source = source;
    this.address = address;
    this.length = length;
    this.sum = sum;
  }

  /** Reads the value. @throws EchoMQError `not_stored` while the disk cannot be read. */
  toString(): Bytes {
    return this.#source.textOf(this);
  }
}

/** A string's value, a hash field's value, a list item or part of a stream entry. */
export type Item = Bytes | DiskValue;

/** Returns an item's bytes, and passes an absent one on. */
export function load<Given extends Item | false | undefined>(item: Given): Bytes | Exclude<Given, Item> {
  return typeof item === "object" ? item.toString() : (item as Bytes);
}

/** Reads the item only if it has the same length. */
export function isSame(item: Item | undefined, text: Bytes): boolean {
  return item?.length === text.length && load(item) === text;
}
