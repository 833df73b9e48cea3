/** A set of job IDs outside the JavaScript heap, so that a scan of millions of jobs fits a small one. */

import { ID_BYTES } from "../../protocol/shared-values.ts";

/** An open-addressing table, which takes 28 to 56 bytes for each ID. */
export class IdSet {
  #slots = new Uint8Array(ID_BYTES * 64);
  #size = 0;
  readonly #id = new Uint8Array(ID_BYTES);

  get size(): number {
    return this.#size;
  }

  /** Takes a valid ID. */
  has(id: string): boolean {
    return this.#slots[slotOf(this.#slots, this.#bytesOf(id), 0)] !== 0;
  }

  /** Adds a valid ID, and returns whether it is new. */
  add(id: string): boolean {
    if (!insert(this.#slots, this.#bytesOf(id), 0)) return false;
    if (++this.#size * 2 * ID_BYTES > this.#slots.length) this.#grow();
    return true;
  }

  #bytesOf(id: string): Uint8Array {
    for (let at = 0; at < ID_BYTES; at++) this.#id[at] = id.charCodeAt(at);
    return this.#id;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Uint8Array(old.length * 2);
    for (let from = 0; from < old.length; from += ID_BYTES) if (old[from] !== 0) insert(this.#slots, old, from);
  }
}

/** Copies the ID at `from` to its slot, unless it is there already. */
function insert(slots: Uint8Array, ids: Uint8Array, from: number): boolean {
  const slot = slotOf(slots, ids, from);
  if (slots[slot] !== 0) return false;
  for (let at = 0; at < ID_BYTES; at++) slots[slot + at] = ids[from + at] ?? 0;
  return true;
}

/** Finds the slot that has the ID at `from`, or else the first free one after its FNV-1a hash. */
function slotOf(slots: Uint8Array, ids: Uint8Array, from: number): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < ID_BYTES; at++) hash = Math.imul(hash ^ (ids[from + at] ?? 0), 0x01000193);
  let slot = (((hash ^ (hash >>> 15)) >>> 0) % (slots.length / ID_BYTES)) * ID_BYTES;
  for (; slots[slot] !== 0; slot = (slot + ID_BYTES) % slots.length) {
    let same = 0;
    while (same < ID_BYTES && slots[slot + same] === ids[from + same]) same++;
    if (same === ID_BYTES) break;
  }
  return slot;
}
