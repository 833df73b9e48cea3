/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, flatReply, listOf, numberReply, pairsOf } from "../../command-reply.ts";

/** One record of a flat list in the reply of `SPOLL`. */
export interface SpollChild {
  /** The job's ID. */
  readonly id: Bytes;
  /** How it has ended. */
  readonly outcome: "done" | "failed";
  /** Its result or error. */
  readonly value: Bytes;
}

function readSpollChild(items: readonly Reply[], at: number): SpollChild {
  return {
    id: bytesReply(items[at]),
    outcome: bytesReply(items[at + 1]) as "done" | "failed",
    value: bytesReply(items[at + 2]),
  };
}

export function decodeSpollChildList(reply: Reply | undefined): SpollChild[] {
  return flatReply(reply, 3, readSpollChild);
}

/** The part `items` of the reply of `SPOLL`. */
export interface SpollItems {
  /** The server time in ms. */
  readonly now: number;
  /** The reason if the job is cancelled, otherwise nil. */
  readonly cancelReason: Bytes | undefined;
  /** The journal's version. */
  readonly version: number;
  /** The field and value of each message after `seen`. */
  readonly messages: Map<string, Bytes>;
  /** The given children that have finished. */
  readonly children: SpollChild[];
}

export function decodeSpollItems(reply: Reply | undefined): SpollItems {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    cancelReason: items[1] === null ? undefined : bytesReply(items[1]),
    version: numberReply(items[2]),
    messages: pairsOf(items[3]),
    children: decodeSpollChildList(items[4]),
  };
}

const REPLY_NAMES = { "-1": "gone" } as const;

/** The reply of `SPOLL`. */
export type SpollReply = SpollItems | "gone";

export function decodeSpollReply(reply: Reply | undefined): SpollReply {
  return typeof reply === "object" ? decodeSpollItems(reply) : codeReply(reply, REPLY_NAMES);
}
