/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `TPRUNE`. */
export interface TpruneReply {
  /** The number of entries examined. */
  readonly checked: number;
  /** The number of those that were stale. */
  readonly dropped: number;
}

export function decodeTpruneReply(reply: Reply | undefined): TpruneReply {
  const items = listOf(reply);
  return {
    checked: numberReply(items[0]),
    dropped: numberReply(items[1]),
  };
}
