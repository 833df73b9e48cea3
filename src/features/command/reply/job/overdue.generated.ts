/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `OVERDUE`. */
export interface OverdueReply {
  /** The IDs of the checked jobs that are cancelled and unfinished. */
  readonly cancelled: Bytes[];
  /** The ms until another call has work: 0 for now, -1 for never. It is also 0 after a death, which the next `SWEEP` reports. */
  readonly nextInMs: number;
}

export function decodeOverdueReply(reply: Reply | undefined): OverdueReply {
  const items = listOf(reply);
  return {
    cancelled: listOf(items[0]).map(bytesReply),
    nextInMs: numberReply(items[1]),
  };
}
