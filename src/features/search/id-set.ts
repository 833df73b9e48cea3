/** A set of job IDs outside the JavaScript heap, so that a scan of millions of jobs fits a small one. */

import { ID_BYTES } from "../../protocol/shared-values.ts";

/** An open-addressing table, which takes 28 to 56 bytes for each ID. */
export class IdSet {
  #slots = new Uint8Array(ID_BYTES * 64);
  #size = 0;
  readonly #id = new Uint8Array(ID_BYTES);

  /** Adds a valid ID, and returns whether it is new. */
  add(id: string): boolean {
    for (let at = 0; at < ID_BYTES; at++) this.#id[at] = id.charCodeAt(at);
    if (!insert(this.#slots, this.#id, 0)) return false;
    if (++this.#size * 2 * ID_BYTES > this.#slots.length) this.#grow();
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Uint8Array(old.length * 2);
    for (let from = 0; from < old.length; from += ID_BYTES) if (old[from] !== 0) insert(this.#slots, old, from);
  }
}

/** Copies the ID at `from` to the first free slot after its FNV-1a hash, unless it finds the ID on the way. */
function insert(slots: Uint8Array, ids: Uint8Array, from: number): boolean {
  let hash = 0x811c9dc5;
  for (let at = 0; at < ID_BYTES; at++) hash = Math.imul(hash ^ (ids[from + at] ?? 0), 0x01000193);
  let slot = (((hash ^ (hash >>> 15)) >>> 0) % (slots.length / ID_BYTES)) * ID_BYTES;
  for (; slots[slot] !== 0; slot = (slot + ID_BYTES) % slots.length) {
    let same = 0;
    while (same < ID_BYTES && slots[slot + same] === ids[from + same]) same++;
    if (same === ID_BYTES) return false;
  }
  for (let at = 0; at < ID_BYTES; at++) slots[slot + at] = ids[from + at] ?? 0;
  return true;
}
