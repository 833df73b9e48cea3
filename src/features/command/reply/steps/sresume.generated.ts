/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `SRESUME`. */
export type SresumeReply = boolean;

export function decodeSresumeReply(reply: Reply | undefined): SresumeReply {
  return reply === 1;
}
