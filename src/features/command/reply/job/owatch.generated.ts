/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `OWATCH`. */
export interface OwatchReply {
  /** The job's state, or `absent`. */
  readonly state: Bytes;
  /** The outcome, as in `RESULT`. Before the last page, it is cut to its letter. */
  readonly outcome: Bytes;
  /** The number of notices. */
  readonly notices: number;
  /** The job's progress, or nil. */
  readonly progress: Bytes | undefined;
  /** The step headers. Those from a copy in a large journal have the member `resultBytes`. */
  readonly steps: Bytes[];
  /** The output's generation. */
  readonly generation: Bytes;
  /** The position of the page, which is 0 if the generation has changed. */
  readonly from: number;
  /** The length of the output. */
  readonly length: number;
  /** The entries of the page. */
  readonly page: Bytes[];
}

export function decodeOwatchReply(reply: Reply | undefined): OwatchReply {
  const items = listOf(reply);
  return {
    state: bytesReply(items[0]),
    outcome: bytesReply(items[1]),
    notices: numberReply(items[2]),
    progress: items[3] === null ? undefined : bytesReply(items[3]),
    steps: listOf(items[4]).map(bytesReply),
    generation: bytesReply(items[5]),
    from: numberReply(items[6]),
    length: numberReply(items[7]),
    page: listOf(items[8]).map(bytesReply),
  };
}
