/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "2": "cancel", "-1": "gone" } as const;

/** The reply of `EXTEND`. */
export type ExtendReply = "ok" | "cancel" | "gone";

export function decodeExtendReply(reply: Reply | undefined): ExtendReply {
  return codeReply(reply, REPLY_NAMES);
}
