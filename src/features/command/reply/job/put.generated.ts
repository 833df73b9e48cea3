/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf } from "../../command-reply.ts";

/** The reply of `PUT`. */
export interface PutReply {
  /** Whether a signal was written to the signal list. */
  readonly hasSignalled: boolean;
  /** One list for each group: `ok` or the failed condition, then the values of its steps. A successful bare add has only its reference instead. */
  readonly groups: (Bytes[] | Bytes)[];
}

export function decodePutReply(reply: Reply | undefined): PutReply {
  const items = listOf(reply);
  return {
    hasSignalled: items[0] === 1,
    groups: listOf(items[1]).map((item) =>
      typeof item === "object" ? listOf(item).map(bytesReply) : bytesReply(item),
    ),
  };
}
