/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `EXPLAIN`. */
export interface ExplainReply {
  /** The server time in ms. */
  readonly now: number;
  /** The state, as `STATE` returns it. */
  readonly state: Bytes;
  /** The score of its member: the end of the lease, the due time or the priority, or 0 if it is dead. Empty if it is in no set. */
  readonly score: Bytes;
  /** Its rank if it waits or is scheduled, otherwise -1. */
  readonly rank: number;
  /** Whether the queue is paused. */
  readonly isPaused: boolean;
  /** How many jobs of the queue are active. */
  readonly active: number;
  /** This item and the next ones are fields of the job hash, and empty if absent. */
  readonly attempts: Bytes;
  readonly name: Bytes;
  /** The field `group`. */
  readonly lane: Bytes;
  readonly owner: Bytes;
  readonly lastError: Bytes;
  readonly stalled: Bytes;
  readonly deferred: Bytes;
  readonly cancel: Bytes;
}

export function decodeExplainReply(reply: Reply | undefined): ExplainReply {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    state: bytesReply(items[1]),
    score: bytesReply(items[2]),
    rank: numberReply(items[3]),
    isPaused: items[4] === 1,
    active: numberReply(items[5]),
    attempts: bytesReply(items[6]),
    name: bytesReply(items[7]),
    lane: bytesReply(items[8]),
    owner: bytesReply(items[9]),
    lastError: bytesReply(items[10]),
    stalled: bytesReply(items[11]),
    deferred: bytesReply(items[12]),
    cancel: bytesReply(items[13]),
  };
}
