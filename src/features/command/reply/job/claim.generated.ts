/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `replyItems` of the reply of `CLAIM`. */
export interface ClaimReplyItems {
  /** The job's ID. */
  readonly id: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** The fencing token, which is the job's `attempts`. */
  readonly token: number;
}

export function decodeClaimReplyItems(reply: Reply | undefined): ClaimReplyItems {
  const items = listOf(reply);
  return {
    id: bytesReply(items[0]),
    payload: bytesReply(items[1]),
    token: numberReply(items[2]),
  };
}

/** The reply of `CLAIM`. */
export type ClaimReply = ClaimReplyItems | undefined;

export function decodeClaimReply(reply: Reply | undefined): ClaimReply {
  return listOf(reply).length === 0 ? undefined : decodeClaimReplyItems(reply);
}
