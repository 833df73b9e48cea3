/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `ACQUIRE`. */
export interface AcquireReply {
  /** Whether the caller has the permit. */
  readonly outcome: "granted" | "wait" | "later";
  /** A duration or a time, depending on the outcome. */
  readonly ms: number;
}

export function decodeAcquireReply(reply: Reply | undefined): AcquireReply {
  const items = listOf(reply);
  return {
    outcome: bytesReply(items[0]) as "granted" | "wait" | "later",
    ms: numberReply(items[1]),
  };
}
