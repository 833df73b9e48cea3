/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `OTRIM`. */
export interface OtrimReply {
  /** The `place` for the next call, or 0 at the end. */
  readonly place: number;
  /** The entries of this output that all calls have trimmed. */
  readonly chunks: number;
  /** The bytes that they have cut. */
  readonly bytes: number;
}

export function decodeOtrimReply(reply: Reply | undefined): OtrimReply {
  const items = listOf(reply);
  return {
    place: numberReply(items[0]),
    chunks: numberReply(items[1]),
    bytes: numberReply(items[2]),
  };
}
