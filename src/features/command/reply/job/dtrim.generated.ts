/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `DTRIM`. */
export interface DtrimReply {
  /** The number of jobs that this call has deleted. */
  readonly deleted: number;
  /** The recent failures that default retention has deleted since the last call. */
  readonly lost: number;
}

export function decodeDtrimReply(reply: Reply | undefined): DtrimReply {
  const items = listOf(reply);
  return {
    deleted: numberReply(items[0]),
    lost: numberReply(items[1]),
  };
}
