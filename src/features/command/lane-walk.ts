/** Visits a queue's lanes by name, because their round-robin order changes with every claim. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { indexedLanes } from "./lane-index.ts";
import { laneNameSnapshot } from "./lane-names.ts";
import type { QueueKeys } from "./queue-keys.ts";

const PAGE_LANES = 100;

/** Yields the lanes after `lane` that may have jobs. */
export type LaneWalk = (engine: Engine, keys: QueueKeys, lane: Bytes) => AsyncGenerator<Bytes, undefined>;

/** Returns the lanes after `lane` that may have jobs. */
export async function sortedLanes(engine: Engine, keys: QueueKeys, lane: Bytes): Promise<Bytes[]> {
  const lanes: Bytes[] = [];
  for await (const names of laneNameSnapshot(engine, keys)) lanes.push(...names.filter((name) => name > lane));
  return lanes.sort();
}

/** Reads all names first. For callers that visit every lane anyway. */
export const walkAllLanes: LaneWalk = async function* (engine, keys, lane) {
  yield* await sortedLanes(engine, keys, lane);
  return undefined;
};

/** Reads names from the lane index as they are needed, if the queue has many lanes. */
export const walkLanesLazily: LaneWalk = async function* (engine, keys, lane) {
  const pages = indexedLanes(engine, keys, lane, PAGE_LANES);
  for (let after = lane; ;) {
    const { done, value } = await pages.next();
    if (done === true) return value ? undefined : yield* walkAllLanes(engine, keys, after);
    yield* value;
    after = value.at(-1) ?? after;
  }
};
