/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "advanced", "0": "absent" } as const;

/** The reply of `ADVANCE`. */
export type AdvanceReply = "advanced" | "absent";

export function decodeAdvanceReply(reply: Reply | undefined): AdvanceReply {
  return codeReply(reply, REPLY_NAMES);
}
