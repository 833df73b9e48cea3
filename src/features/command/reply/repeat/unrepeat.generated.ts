/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "cancelled", "0": "absent" } as const;

/** The reply of `UNREPEAT`. */
export type UnrepeatReply = "cancelled" | "absent";

export function decodeUnrepeatReply(reply: Reply | undefined): UnrepeatReply {
  return codeReply(reply, REPLY_NAMES);
}
