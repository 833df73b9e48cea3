/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "reassigned", "0": "noop", "-1": "not_found", "-2": "not_pending" } as const;

/** The reply of `GREASSIGN`. */
export type GreassignReply = "reassigned" | "noop" | "not_found" | "not_pending";

export function decodeGreassignReply(reply: Reply | undefined): GreassignReply {
  return codeReply(reply, REPLY_NAMES);
}
