/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `job` of the reply of `BCLAIM`. */
export interface BclaimJob {
  /** The job's ID. */
  readonly id: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** The fencing token, which is the job's `attempts`. */
  readonly token: number;
}

export function decodeBclaimJob(reply: Reply | undefined): BclaimJob {
  const items = listOf(reply);
  return {
    id: bytesReply(items[0]),
    payload: bytesReply(items[1]),
    token: numberReply(items[2]),
  };
}

/** The reply of `BCLAIM`. */
export type BclaimReply = BclaimJob[];

export function decodeBclaimReply(reply: Reply | undefined): BclaimReply {
  return listOf(reply).map(decodeBclaimJob);
}
