/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `SNOTE`. */
export type SnoteReply = boolean;

export function decodeSnoteReply(reply: Reply | undefined): SnoteReply {
  return reply === 1;
}
