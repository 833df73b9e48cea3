/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "ok", "-1": "gone" } as const;

/** The reply of `RELEASE`. */
export type ReleaseReply = "ok" | "gone";

export function decodeReleaseReply(reply: Reply | undefined): ReleaseReply {
  return codeReply(reply, REPLY_NAMES);
}
