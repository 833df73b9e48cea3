/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "skipped", "0": "changed", "-1": "gone" } as const;

/** The reply of `SKIP`. */
export type SkipReply = "skipped" | "changed" | "gone";

export function decodeSkipReply(reply: Reply | undefined): SkipReply {
  return codeReply(reply, REPLY_NAMES);
}
