/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `job` of the reply of `GBCLAIM`. */
export interface GbclaimJob {
  /** The job's ID. */
  readonly id: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** The fencing token, which is the job's `attempts`. */
  readonly token: number;
  /** The job's lane. */
  readonly lane: Bytes;
}

export function decodeGbclaimJob(reply: Reply | undefined): GbclaimJob {
  const items = listOf(reply);
  return {
    id: bytesReply(items[0]),
    payload: bytesReply(items[1]),
    token: numberReply(items[2]),
    lane: bytesReply(items[3]),
  };
}

/** The reply of `GBCLAIM`. */
export type GbclaimReply = GbclaimJob[];

export function decodeGbclaimReply(reply: Reply | undefined): GbclaimReply {
  return listOf(reply).map(decodeGbclaimJob);
}
