/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "0": "gone", "1": "mended", "2": "left" } as const;

/** The reply of `REPAIR`. */
export type RepairReply = "gone" | "mended" | "left";

export function decodeRepairReply(reply: Reply | undefined): RepairReply {
  return codeReply(reply, REPLY_NAMES);
}
