/** Fixes where each set ends when a loop first reads it, so that producers cannot prolong the loop. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { type IdPageRequest, type Place, readEnd, readScoredPage, upTo } from "./id-page.ts";
import { type LaneWalk, sortedLanes } from "./lane-walk.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** The most ends that it keeps. A loop does not return to a set, and reads up to 100 at once. */
const ENDS_MAX = 1000;

/** The ends for one loop. */
export class SetEnds {
  readonly #ends = new Map<Bytes, Place | undefined>();
  #lanes: Promise<Bytes[]> | undefined;
  #lastInTag: Promise<string[]> | undefined;

  /** Like `readScoredPage`, but only up to the set's end. */
  readonly readPage = async (engine: Engine, request: IdPageRequest): Promise<Place[]> => {
    const { key, limit, ascending } = request;
    const page = await readScoredPage(engine, request);
    const ends = this.#ends;
    if (!ends.has(key)) ends.set(key, page.length < limit ? page.at(-1) : await readEnd(engine, request));
    const end = ends.get(key);
    if (ends.size > ENDS_MAX) ends.delete(ends.keys().next().value ?? key);
    return upTo(page, end, ascending);
  };

  /** Lets a set end where it does at its next read. */
  forget(key: Bytes): void {
    this.#ends.delete(key);
  }

  /** Returns what `read` gave at the first call. A loop has only one tag. */
  lastInTag(read: () => Promise<string[]>): Promise<string[]> {
    this.#lastInTag ??= read();
    return this.#lastInTag;
  }

  /** Walks the lanes that had jobs at the first call. */
  async *walkLanes(engine: Engine, keys: QueueKeys, after: Bytes): ReturnType<LaneWalk> {
    this.#lanes ??= sortedLanes(engine, keys, "");
    const lanes = await this.#lanes;
    let low = 0;
    for (let high = lanes.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((lanes[middle] ?? "") > after) high = middle;
      else low = middle + 1;
    }
    for (; low < lanes.length; low++) yield lanes[low] ?? "";
    return undefined;
  }
}
