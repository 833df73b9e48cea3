/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "added", "0": "duplicate", "-1": "taken" } as const;

/** The reply of `HOLD`. */
export type HoldReply = "added" | "duplicate" | "taken";

export function decodeHoldReply(reply: Reply | undefined): HoldReply {
  return codeReply(reply, REPLY_NAMES);
}
