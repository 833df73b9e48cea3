/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, pairsOf } from "../../command-reply.ts";

/** The part `scheduler` of the reply of `SHOW`. */
export interface ShowScheduler {
  /** The time of its next occurrence, or empty if it is not in the set. */
  readonly score: Bytes;
  /** The fields and values of its record, if any, in no particular order. */
  readonly record: Map<string, Bytes>;
}

export function decodeShowScheduler(reply: Reply | undefined): ShowScheduler {
  const items = listOf(reply);
  return {
    score: bytesReply(items[0]),
    record: pairsOf(items.slice(1)),
  };
}

/** The reply of `SHOW`. */
export type ShowReply = ShowScheduler[];

export function decodeShowReply(reply: Reply | undefined): ShowReply {
  return listOf(reply).map(decodeShowScheduler);
}
