/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply, numberReply } from "../../command-reply.ts";

const REPLY_NAMES = { "-1": "gone" } as const;

/** The reply of `LOG`. */
export type LogReply = "gone" | number;

export function decodeLogReply(reply: Reply | undefined): LogReply {
  return reply === -1 ? codeReply(reply, REPLY_NAMES) : numberReply(reply);
}
