/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `replyItems` of the reply of `GCLAIM`. */
export interface GclaimReplyItems {
  /** The job's ID. */
  readonly id: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** The fencing token, which is the job's `attempts`. */
  readonly token: number;
  /** The job's lane. */
  readonly lane: Bytes;
}

export function decodeGclaimReplyItems(reply: Reply | undefined): GclaimReplyItems {
  const items = listOf(reply);
  return {
    id: bytesReply(items[0]),
    payload: bytesReply(items[1]),
    token: numberReply(items[2]),
    lane: bytesReply(items[3]),
  };
}

/** The reply of `GCLAIM`. */
export type GclaimReply = GclaimReplyItems | undefined;

export function decodeGclaimReply(reply: Reply | undefined): GclaimReply {
  return listOf(reply).length === 0 ? undefined : decodeGclaimReplyItems(reply);
}
