/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `replyItems` of the reply of `LANES`. */
export interface LanesReplyItems {
  /** How many lanes the ring and its overflow hold. */
  readonly size: number;
  /** Their names. */
  readonly lanes: Bytes[];
}

export function decodeLanesReplyItems(reply: Reply | undefined): LanesReplyItems {
  const items = listOf(reply);
  return {
    size: numberReply(items[0]),
    lanes: listOf(items.slice(1)).map(bytesReply),
  };
}

/** The reply of `LANES`. */
export type LanesReply = LanesReplyItems | undefined;

export function decodeLanesReply(reply: Reply | undefined): LanesReply {
  return listOf(reply).length === 0 ? undefined : decodeLanesReplyItems(reply);
}
