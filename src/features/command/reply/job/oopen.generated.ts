/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `items` of the reply of `OOPEN`. */
export interface OopenItems {
  /** The output's generation. */
  readonly generation: Bytes;
  /** The number of entries. */
  readonly length: number;
  /** The last entry. */
  readonly lastEntry: Bytes;
  /** The parts that have chunks. */
  readonly parts: Bytes[];
}

export function decodeOopenItems(reply: Reply | undefined): OopenItems {
  const items = listOf(reply);
  return {
    generation: bytesReply(items[0]),
    length: numberReply(items[1]),
    lastEntry: bytesReply(items[2]),
    parts: listOf(items[3]).map(bytesReply),
  };
}

const REPLY_NAMES = { "0": "no_output" } as const;

/** The reply of `OOPEN`. */
export type OopenReply = OopenItems | "no_output";

export function decodeOopenReply(reply: Reply | undefined): OopenReply {
  return typeof reply === "object" ? decodeOopenItems(reply) : codeReply(reply, REPLY_NAMES);
}
