/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "counted", "0": "idle" } as const;

/** The reply of `FDELIVER`. */
export type FdeliverReply = "counted" | "idle";

export function decodeFdeliverReply(reply: Reply | undefined): FdeliverReply {
  return codeReply(reply, REPLY_NAMES);
}
