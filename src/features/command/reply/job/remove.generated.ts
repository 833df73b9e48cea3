/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "-1": "gone", "-2": "undo_owed" } as const;

/** The reply of `REMOVE`. */
export type RemoveReply = "ok" | "gone" | "undo_owed";

export function decodeRemoveReply(reply: Reply | undefined): RemoveReply {
  return codeReply(reply, REPLY_NAMES);
}
