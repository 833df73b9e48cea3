/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `SLEAVE`. */
export type SleaveReply = boolean;

export function decodeSleaveReply(reply: Reply | undefined): SleaveReply {
  return reply === 1;
}
