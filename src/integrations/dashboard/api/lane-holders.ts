/** Finds the jobs that hold ordered lanes. One request reads each lane once, however many flows wait in it. */

import type { Engine } from "../../../core/engine/engine.ts";
import { isName } from "../../../core/support/option-check.ts";
import { laneHolderSearch } from "../../../features/admin/lane-holder.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { readHolders } from "../../../features/flow/lanes/held-lanes.ts";
import { readLaneStatuses } from "../../../features/lane/lane-status.ts";
import { bytesOf } from "../../../protocol/bytes.ts";

/** What keeps the jobs of a lane from starting. */
interface LaneHold {
  readonly isPaused: boolean;
  readonly holderIds: readonly string[];
}

export class LaneHolders {
  readonly #engine: Engine;
  readonly #holds = new Map<string, Promise<LaneHold>>();
  readonly #searches = new Map<string, ReturnType<typeof laneHolderSearch>>();
  /** A search takes one call at a time. */
  #lastSearch: Promise<string | undefined> = Promise.resolve(undefined);

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  read(queue: string, lane: string): Promise<LaneHold> {
    const key = JSON.stringify([queue, lane]);
    const hold = this.#holds.get(key) ?? this.#read(queue, lane);
    this.#holds.set(key, hold);
    return hold;
  }

  async #read(queue: string, lane: string): Promise<LaneHold> {
    const engine = this.#engine;
    const [status] = await readLaneStatuses(engine, queue, [lane].filter(isName));
    if (status?.heldBy !== "order") return { isPaused: status?.isPaused === true, holderIds: [] };
    const recorded = await readHolders(engine, queue, bytesOf(lane));
    if (recorded.length > 0) return { isPaused: false, holderIds: recorded };
    const search = this.#searches.get(queue) ?? laneHolderSearch(engine, new QueueKeys(queue));
    this.#searches.set(queue, search);
    this.#lastSearch = this.#lastSearch.then(() => search(status));
    const id = await this.#lastSearch;
    return { isPaused: false, holderIds: id === undefined ? [] : [id] };
  }
}
