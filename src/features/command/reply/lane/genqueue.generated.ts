/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "enqueued", "0": "duplicate" } as const;

/** The reply of `GENQUEUE`. */
export type GenqueueReply = "enqueued" | "duplicate";

export function decodeGenqueueReply(reply: Reply | undefined): GenqueueReply {
  return codeReply(reply, REPLY_NAMES);
}
