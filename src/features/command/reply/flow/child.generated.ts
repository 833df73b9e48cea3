/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf, unexpected } from "../../command-reply.ts";

/** A part of the reply of `CHILD`, in one of several forms. */
export type ChildVerdict =
  | {
      /** Another job holds the alias. */
      readonly outcome: "alias_held";
      /** That job's ID. */
      readonly id: Bytes;
      /** That job's state. */
      readonly state: Bytes;
    }
  | {
      /** Another job holds the deduplication ID. */
      readonly outcome: "deduplicated";
      /** That job's ID. */
      readonly id: Bytes;
    };

function decodeChildVerdict(reply: Reply | undefined): ChildVerdict {
  const items = listOf(reply);
  switch (items[0]) {
    case 1:
      return { outcome: "alias_held", id: bytesReply(items[1]), state: bytesReply(items[2]) };
    case 2:
      return { outcome: "deduplicated", id: bytesReply(items[1]) };
    default:
      throw unexpected(reply);
  }
}

const REPLY_NAMES = { "1": "added", "0": "duplicate", "-1": "taken" } as const;

/** The reply of `CHILD`. */
export type ChildReply = ChildVerdict | "added" | "duplicate" | "taken";

export function decodeChildReply(reply: Reply | undefined): ChildReply {
  return typeof reply === "object" ? decodeChildVerdict(reply) : codeReply(reply, REPLY_NAMES);
}
