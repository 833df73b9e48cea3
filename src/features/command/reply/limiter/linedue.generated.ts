/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `LINEDUE`. */
export interface LinedueReply {
  /** The ms until the next line is due, or -1. */
  readonly dueMs: number;
  /** The number of lines. */
  readonly lineCount: number;
  /** Up to 50 due lines. */
  readonly lines: Bytes[];
}

export function decodeLinedueReply(reply: Reply | undefined): LinedueReply {
  const items = listOf(reply);
  return {
    dueMs: numberReply(items[0]),
    lineCount: numberReply(items[1]),
    lines: listOf(items[2]).map(bytesReply),
  };
}
