/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `GROUTE`. */
export type GrouteReply = boolean;

export function decodeGrouteReply(reply: Reply | undefined): GrouteReply {
  return reply === 1;
}
