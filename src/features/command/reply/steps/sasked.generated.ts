/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf } from "../../command-reply.ts";

/** The reply of `SASKED`. */
export interface SaskedReply {
  /** The unfinished job that may still reply. Empty if there is an outcome. */
  readonly jobId: Bytes;
  /** A reply as in `RESULT`: `c`, `l`, or `r` and its value. If none can come: `kunanswered` because the job that took the message has ended, `kunread` because no unfinished job has the message, or `kexpired` because there is no receipt. Otherwise empty. */
  readonly outcome: Bytes;
}

export function decodeSaskedReply(reply: Reply | undefined): SaskedReply {
  const items = listOf(reply);
  return {
    jobId: bytesReply(items[0]),
    outcome: bytesReply(items[1]),
  };
}
