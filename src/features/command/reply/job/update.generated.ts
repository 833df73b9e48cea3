/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "-1": "gone" } as const;

/** The reply of `UPDATE`. */
export type UpdateReply = "ok" | "gone";

export function decodeUpdateReply(reply: Reply | undefined): UpdateReply {
  return codeReply(reply, REPLY_NAMES);
}
