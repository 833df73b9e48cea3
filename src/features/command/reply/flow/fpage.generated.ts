/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { codeReply, listOf, numberReply, pairsOf } from "../../command-reply.ts";

/** The part `items` of the reply of `FPAGE`. */
export interface FpageItems {
  /** The number of children in that state. */
  readonly count: number;
  /** The ID and `:children` entry of each child on the page, in ID order. */
  readonly entries: Map<string, Bytes>;
}

export function decodeFpageItems(reply: Reply | undefined): FpageItems {
  const items = listOf(reply);
  return {
    count: numberReply(items[0]),
    entries: pairsOf(items[1]),
  };
}

const REPLY_NAMES = { "-1": "no_index" } as const;

/** The reply of `FPAGE`. */
export type FpageReply = FpageItems | "no_index";

export function decodeFpageReply(reply: Reply | undefined): FpageReply {
  return typeof reply === "object" ? decodeFpageItems(reply) : codeReply(reply, REPLY_NAMES);
}
