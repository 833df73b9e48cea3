/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf } from "../../command-reply.ts";

/** The reply of `RESULT`. */
export interface ResultReply {
  /** The job's state. `absent` with an outcome is a job whose hash was deleted. */
  readonly state: Bytes;
  /** `c` if it completed without a result, `r` and the result, `l` if it completed with a result above 1 MiB that was not stored, or `k` and the error of a dead job. Empty if there is no outcome. */
  readonly outcome: Bytes;
}

export function decodeResultReply(reply: Reply | undefined): ResultReply {
  const items = listOf(reply);
  return {
    state: bytesReply(items[0]),
    outcome: bytesReply(items[1]),
  };
}
