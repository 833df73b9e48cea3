/**
 * Holds all claims while the whole queue is in a cooldown (limit.ts).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { restKey } from "../../store/keys.ts";
import type { Claim } from "../claim/claim-state.ts";
import { rateLimitedUntil } from "./limit.ts";

/** @cold */
export function roomAfterCooldown(s: Server, claim: Claim, want: number): number {
  return rateLimitedUntil(s, claim.base, "") > s.now() ? 0 : want;
}

export function isCoolingDown(s: Server, base: Bytes): boolean {
  return s.holds(restKey(base)) === "zset" && rateLimitedUntil(s, base, "") > s.now();
}
