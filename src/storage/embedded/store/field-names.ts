/**
 * A hash's field names, in insertion order.
 *
 * Job hashes share name lists through a tree in which each child adds one name. This saves a word per field, plus the
 * name strings when loading from disk. The tree permanently holds up to {@link SHARED_LISTS_MAX} lists. Beyond that,
 * and for long names and non-job hashes, each hash owns its list.
 *
 *     state ─ attempts ─ payload ┬ name ─ owner …
 *                                └ owner …
 */

import type { Bytes } from "../../../protocol/bytes.ts";

/** Far more lists than transitions can create from job fields. */
const SHARED_LISTS_MAX = 2048;

/** Longer than any protocol field name. Bounds the memory kept permanently. */
const SHARED_NAME_BYTES_MAX = 64;

let sharedLists = 1;

export class FieldNames {
  readonly list: Bytes[];
  readonly #parent: FieldNames | undefined;
  readonly #isShared: boolean;
  /** Child lists, by their added name. */
  #longer: Map<Bytes, FieldNames> | undefined = undefined;
  /** Caches the last child, because similar jobs arrive together. */
  #lastName: Bytes | undefined = undefined;
  #last: FieldNames | undefined = undefined;

  /** Creates a private list or, with `isShared`, a node in the shared tree. */
  constructor(list: Bytes[] = [], isShared = false, parent?: FieldNames) {
    this.list = list;
    this.#isShared = isShared;
    this.#parent = parent;
  }

  /** Returns -1 if the name is absent. */
  indexOf(name: Bytes): number {
    const list = this.list;
    for (let at = 0; at < list.length; at++) if (list[at] === name) return at;
    return -1;
  }

  /** Returns the list with a new name appended. An unshared list is modified in place. */
  with(name: Bytes): FieldNames {
    if (!this.#isShared) {
      this.list.push(name);
      return this;
    }
    if (name === this.#lastName) return this.#last as FieldNames;
    const longer = this.#longer?.get(name) ?? this.#makeLonger(name);
    if (!longer.#isShared) return longer;
    this.#lastName = name;
    this.#last = longer;
    return longer;
  }

  /** Like `with`, but returns `undefined` if the name is present. */
  withNew(name: Bytes): FieldNames | undefined {
    // Existing lists have no duplicates.
    if (name === this.#lastName) return this.#last;
    return this.indexOf(name) < 0 ? this.with(name) : undefined;
  }

  /** Returns the list without the name at `index`. An unshared list is modified in place. */
  without(index: number): FieldNames {
    if (!this.#isShared) {
      this.list.splice(index, 1);
      return this;
    }
    const parent = this.#parent;
    if (parent !== undefined && index === parent.list.length) return parent;
    let names = ROW_NAMES;
    for (let at = 0; at < this.list.length; at++) if (at !== index) names = names.with(this.list[at] as Bytes);
    return names;
  }

  #makeLonger(name: Bytes): FieldNames {
    const isShared = sharedLists < SHARED_LISTS_MAX && name.length <= SHARED_NAME_BYTES_MAX;
    const longer = new FieldNames([...this.list, name], isShared, isShared ? this : undefined);
    if (!isShared) return longer;
    sharedLists++;
    this.#longer ??= new Map();
    this.#longer.set(name, longer);
    return longer;
  }
}

/** The empty root of the shared tree. */
export const ROW_NAMES: FieldNames = new FieldNames([], true);
