/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "scheduled", "0": "duplicate" } as const;

/** The reply of `SCHEDULE`. */
export type ScheduleReply = "scheduled" | "duplicate";

export function decodeScheduleReply(reply: Reply | undefined): ScheduleReply {
  return codeReply(reply, REPLY_NAMES);
}
