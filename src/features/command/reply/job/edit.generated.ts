/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf } from "../../command-reply.ts";

/** The reply of `EDIT`. */
export interface EditReply {
  /** Whether a signal was written to the signal list. */
  readonly hasSignalled: boolean;
  /** One list for each group: `ok` or the failed condition, then the values of its steps. */
  readonly groups: Bytes[][];
}

export function decodeEditReply(reply: Reply | undefined): EditReply {
  const items = listOf(reply);
  return {
    hasSignalled: items[0] === 1,
    groups: listOf(items[1]).map((item) => listOf(item).map(bytesReply)),
  };
}
