/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "added", "0": "unchanged", "2": "replaced" } as const;

/** The reply of `REPEAT`. */
export type RepeatReply = "added" | "unchanged" | "replaced";

export function decodeRepeatReply(reply: Reply | undefined): RepeatReply {
  return codeReply(reply, REPLY_NAMES);
}
