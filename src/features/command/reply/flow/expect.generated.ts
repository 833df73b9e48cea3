/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf } from "../../command-reply.ts";

const REPLY_NAMES = { "0": "over", "-1": "gone" } as const;

/** The reply of `EXPECT`. */
export type ExpectReply = Bytes[] | "over" | "gone";

export function decodeExpectReply(reply: Reply | undefined): ExpectReply {
  return typeof reply === "object" ? listOf(reply).map(bytesReply) : codeReply(reply, REPLY_NAMES);
}
