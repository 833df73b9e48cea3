/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf } from "../../command-reply.ts";

const REPLY_NAMES = { "-1": "too_many" } as const;

/** The reply of `LANEJOBS`. */
export type LanejobsReply = Bytes[] | "too_many";

export function decodeLanejobsReply(reply: Reply | undefined): LanejobsReply {
  return typeof reply === "object" ? listOf(reply).map(bytesReply) : codeReply(reply, REPLY_NAMES);
}
