/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `PERMIT`. */
export type PermitReply = boolean;

export function decodePermitReply(reply: Reply | undefined): PermitReply {
  return reply === 1;
}
