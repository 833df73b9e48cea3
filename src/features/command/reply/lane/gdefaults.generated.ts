/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `GDEFAULTS`. */
export interface GdefaultsReply {
  /** The number of lanes that an earlier limit may hold back. */
  readonly limitedLanes: number;
  /** The number of lanes that an earlier rate may hold back. */
  readonly rateLimitedLanes: number;
}

export function decodeGdefaultsReply(reply: Reply | undefined): GdefaultsReply {
  const items = listOf(reply);
  return {
    limitedLanes: numberReply(items[0]),
    rateLimitedLanes: numberReply(items[1]),
  };
}
