/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "0": "unchanged", "-1": "gone" } as const;

/** The reply of `WPAUSE`. */
export type WpauseReply = "ok" | "unchanged" | "gone";

export function decodeWpauseReply(reply: Reply | undefined): WpauseReply {
  return codeReply(reply, REPLY_NAMES);
}
