/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `SRESET`. */
export type SresetReply = boolean;

export function decodeSresetReply(reply: Reply | undefined): SresetReply {
  return reply === 1;
}
