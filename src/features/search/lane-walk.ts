/** Visits a queue's lanes by name, because their round-robin order changes with every claim. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { hasManyLanes, indexedLanesAfter, refreshLaneIndex } from "../command/lane-index.ts";
import { laneNamePages } from "../command/lane-names.ts";
import type { QueueKeys } from "../command/queue-keys.ts";

const PAGE_LANES = 100;

/** Yields the lanes after `lane` that may have jobs. */
export type LaneWalk = (engine: Engine, keys: QueueKeys, lane: Bytes) => AsyncGenerator<Bytes, undefined>;

/** Reads all names first. For callers that visit every lane anyway. */
export const walkAllLanes: LaneWalk = async function* (engine, keys, lane) {
  const lanes: Bytes[] = [];
  for await (const names of laneNamePages(engine, keys)) lanes.push(...names.filter((name) => name > lane));
  yield* lanes.sort();
  return undefined;
};

/** Reads names from the lane index as they are needed, if the queue has many lanes. */
export const walkLanesLazily: LaneWalk = async function* (engine, keys, lane) {
  let after = lane;
  if ((await hasManyLanes(engine, keys)) && (await refreshLaneIndex(engine, keys)) !== undefined) {
    for (;;) {
      const page = await indexedLanesAfter(engine, keys, after, PAGE_LANES);
      if (page === undefined) break;
      yield* page;
      if (page.length < PAGE_LANES) return undefined;
      after = page.at(-1) ?? after;
    }
  }
  return yield* walkAllLanes(engine, keys, after);
};
