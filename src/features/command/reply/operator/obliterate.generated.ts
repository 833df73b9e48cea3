/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "0": "ok", "1": "more" } as const;

/** The reply of `OBLITERATE`. */
export type ObliterateReply = "ok" | "more";

export function decodeObliterateReply(reply: Reply | undefined): ObliterateReply {
  return codeReply(reply, REPLY_NAMES);
}
