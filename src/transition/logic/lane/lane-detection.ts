/**
 * Tells a claim whether it must serve lanes (round-robin.ts).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { ringLength } from "../../store/lanes/ring.ts";
import type { Features } from "../claim/features.generated.ts";

/** Reads how many lanes are on the ring. Returns whether there is one. */
export function readRingLength(s: Server, base: Bytes, features: Features): boolean {
  const lanes = ringLength(s, base);
  features.lanes = lanes;
  return lanes > 0;
}
