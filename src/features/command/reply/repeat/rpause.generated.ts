/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "done", "0": "changed", "-1": "gone" } as const;

/** The reply of `RPAUSE`. */
export type RpauseReply = "done" | "changed" | "gone";

export function decodeRpauseReply(reply: Reply | undefined): RpauseReply {
  return codeReply(reply, REPLY_NAMES);
}
