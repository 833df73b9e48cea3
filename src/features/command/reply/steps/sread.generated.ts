/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf, numberReply, pairsOf } from "../../command-reply.ts";

/** The part `items` of the reply of `SREAD`. */
export interface SreadItems {
  /** The server time in ms. */
  readonly now: number;
  /** The reason if the job is cancelled, otherwise nil. */
  readonly cancelReason: Bytes | undefined;
  /** The job's state. */
  readonly state: Bytes;
  /** The fields and values of its journal, in any order. */
  readonly fields: Map<string, Bytes>;
}

export function decodeSreadItems(reply: Reply | undefined): SreadItems {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    cancelReason: items[1] === null ? undefined : bytesReply(items[1]),
    state: bytesReply(items[2]),
    fields: pairsOf(items[3]),
  };
}

const REPLY_NAMES = { "-1": "gone" } as const;

/** The reply of `SREAD`. */
export type SreadReply = SreadItems | "gone";

export function decodeSreadReply(reply: Reply | undefined): SreadReply {
  return typeof reply === "object" ? decodeSreadItems(reply) : codeReply(reply, REPLY_NAMES);
}
