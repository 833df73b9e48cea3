/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "marked", "2": "removed", "3": "dead", "-1": "gone" } as const;

/** The reply of `CANCEL`. */
export type CancelReply = "marked" | "removed" | "dead" | "gone";

export function decodeCancelReply(reply: Reply | undefined): CancelReply {
  return codeReply(reply, REPLY_NAMES);
}
