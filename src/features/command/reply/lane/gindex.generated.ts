/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `GINDEX`. */
export interface GindexReply {
  /** The number of jobs in lanes. */
  readonly total: number;
  /** Whether the index is ready. */
  readonly isReady: boolean;
  /** The number of finished passes. */
  readonly passes: number;
}

export function decodeGindexReply(reply: Reply | undefined): GindexReply {
  const items = listOf(reply);
  return {
    total: numberReply(items[0]),
    isReady: items[1] === 1,
    passes: numberReply(items[2]),
  };
}
