/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `LINEJOIN`. */
export type LinejoinReply = boolean;

export function decodeLinejoinReply(reply: Reply | undefined): LinejoinReply {
  return reply === 1;
}
