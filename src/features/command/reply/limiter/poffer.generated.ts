/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `POFFER`. */
export interface PofferReply {
  /** How many permits were reserved. */
  readonly reserved: number;
  /** The ms after which to ask again. */
  readonly askAgainMs: number;
  /** If the offer is for one lane only: the queue, a NUL and that lane. Otherwise empty. */
  readonly onlyLane: Bytes;
}

export function decodePofferReply(reply: Reply | undefined): PofferReply {
  const items = listOf(reply);
  return {
    reserved: numberReply(items[0]),
    askAgainMs: numberReply(items[1]),
    onlyLane: bytesReply(items[2]),
  };
}
