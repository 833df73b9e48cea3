/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, flatReply, listOf, numberReply } from "../../command-reply.ts";

/** One record of a flat list in the reply of `CYCLE`. */
export interface CycleJob {
  /** The job's ID. */
  readonly id: Bytes;
  /** The job's alias. */
  readonly alias: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** The job's name. */
  readonly name: Bytes;
  /** The job's options. */
  readonly opts: Bytes;
  /** The fields and values of the job hash, or an empty string if the other items say it all. */
  readonly more: Bytes[] | Bytes;
}

function readCycleJob(items: readonly Reply[], at: number): CycleJob {
  return {
    id: bytesReply(items[at]),
    alias: bytesReply(items[at + 1]),
    payload: bytesReply(items[at + 2]),
    name: bytesReply(items[at + 3]),
    opts: bytesReply(items[at + 4]),
    more: typeof items[at + 5] === "object" ? listOf(items[at + 5]).map(bytesReply) : bytesReply(items[at + 5]),
  };
}

export function decodeCycleJobList(reply: Reply | undefined): CycleJob[] {
  return flatReply(reply, 6, readCycleJob);
}

/** The reply of `CYCLE`. */
export interface CycleReply {
  /** Whether a signal was written to the signal list. */
  readonly hasSignalled: boolean;
  /** `ok` or the failed condition, for each finished job. */
  readonly verdicts: Bytes[];
  /** The claimed jobs. */
  readonly jobs: CycleJob[];
  /** The ms until a rate limit ends, or 0. */
  readonly limitedMs: number;
  /** The next due time, or 0. */
  readonly nextAt: number;
}

export function decodeCycleReply(reply: Reply | undefined): CycleReply {
  const items = listOf(reply);
  return {
    hasSignalled: items[0] === 1,
    verdicts: listOf(items[1]).map(bytesReply),
    jobs: decodeCycleJobList(items[2]),
    limitedMs: numberReply(items[3]),
    nextAt: numberReply(items[4]),
  };
}
