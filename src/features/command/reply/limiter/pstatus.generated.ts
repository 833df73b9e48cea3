/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, flatReply, listOf, numberReply } from "../../command-reply.ts";

/** One record of a flat list in the reply of `PSTATUS`. */
export interface PstatusQueue {
  /** The queue's name. */
  readonly name: Bytes;
  /** The length of its line. */
  readonly waiting: number;
}

function readPstatusQueue(items: readonly Reply[], at: number): PstatusQueue {
  return {
    name: bytesReply(items[at]),
    waiting: numberReply(items[at + 1]),
  };
}

export function decodePstatusQueueList(reply: Reply | undefined): PstatusQueue[] {
  return flatReply(reply, 2, readPstatusQueue);
}

/** The reply of `PSTATUS`. */
export interface PstatusReply {
  /** The held permits. */
  readonly held: number;
  /** The callers that wait in place. */
  readonly inPlace: number;
  /** The ms until its pause ends. */
  readonly pausedMs: number;
  /** The units left of each rate limit. */
  readonly remaining: number[];
  /** The waiting queues. */
  readonly queues: PstatusQueue[];
}

export function decodePstatusReply(reply: Reply | undefined): PstatusReply {
  const items = listOf(reply);
  return {
    held: numberReply(items[0]),
    inPlace: numberReply(items[1]),
    pausedMs: numberReply(items[2]),
    remaining: listOf(items[3]).map(numberReply),
    queues: decodePstatusQueueList(items[4]),
  };
}
