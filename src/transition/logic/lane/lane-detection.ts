/**
 * Tells a claim whether it must serve lanes (round-robin.ts).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  exemptLanesKey,
  heldLanesKey,
  laneDepthsKey,
  laneLimitsKey,
  laneWeightsKey,
  ringKey,
} from "../../store/keys.ts";
import type { Features } from "../claim/features.generated.ts";

/** Reads how many lanes are on the ring. Returns whether there is one. */
export function readRingLength(s: Server, base: Bytes, features: Features): boolean {
  const lanes = s.call("LLEN", ringKey(base));
  features.lanes = lanes;
  return lanes > 0;
}

/** How often `gweight` and the index are counted. Each other key of lane settings counts once. */
export const LANE_KEY_COUNT = 2;

/** Counts the keys of the lanes' limits, weights and index. */
export function countLaneKeys(s: Server, base: Bytes): number {
  const weights = laneWeightsKey(base);
  const index = laneDepthsKey(base);
  // `EXISTS` counts a repeated key each time.
  return s.call("EXISTS", laneLimitsKey(base), weights, weights, index, index);
}

/** Like {@link countLaneKeys}, but also counts `pending` and the keys of exceptions to the lane defaults. */
export function countLaneKeysAndPending(s: Server, base: Bytes, pending: Bytes): number {
  const weights = laneWeightsKey(base);
  const index = laneDepthsKey(base);
  return s.call(
    "EXISTS",
    laneLimitsKey(base),
    weights,
    weights,
    index,
    index,
    exemptLanesKey(base),
    heldLanesKey(base),
    pending,
  );
}
