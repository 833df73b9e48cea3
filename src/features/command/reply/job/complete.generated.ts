/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "0": "gone" } as const;

/** The reply of `COMPLETE`. */
export type CompleteReply = "ok" | "gone";

export function decodeCompleteReply(reply: Reply | undefined): CompleteReply {
  return codeReply(reply, REPLY_NAMES);
}
