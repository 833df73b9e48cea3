/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "counted", "2": "further", "0": "idle" } as const;

/** The reply of `FFAIL`. */
export type FfailReply = "counted" | "further" | "idle";

export function decodeFfailReply(reply: Reply | undefined): FfailReply {
  return codeReply(reply, REPLY_NAMES);
}
