/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `LINENEXT`. */
export interface LinenextReply {
  /** How many jobs were released. */
  readonly released: number;
  /** The length of the line. */
  readonly length: number;
  /** The cost of the next job that could start, or 0. */
  readonly nextCost: number;
  /** Whether it stopped early to drop outdated entries. */
  readonly isCutShort: boolean;
}

export function decodeLinenextReply(reply: Reply | undefined): LinenextReply {
  const items = listOf(reply);
  return {
    released: numberReply(items[0]),
    length: numberReply(items[1]),
    nextCost: numberReply(items[2]),
    isCutShort: items[3] === 1,
  };
}
