/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf } from "../../command-reply.ts";

/** The reply of `EXTENDM`. */
export interface ExtendmReply {
  /** The IDs that were not renewed, in input order. */
  readonly failed: Bytes[];
  /** The IDs with a cancellation request, in input order. */
  readonly cancelled: Bytes[];
}

export function decodeExtendmReply(reply: Reply | undefined): ExtendmReply {
  const items = listOf(reply);
  return {
    failed: listOf(items[0]).map(bytesReply),
    cancelled: listOf(items[1]).map(bytesReply),
  };
}
