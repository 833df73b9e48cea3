/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The part `lane` of the reply of `LANESTATUS`. */
export interface LanestatusLane {
  /** Waiting jobs. */
  readonly depth: number;
  /** Active jobs, including those that hold an ordered lane. */
  readonly active: number;
  /** The concurrency limit, or 0 for none. */
  readonly limit: number;
  /** The weight, or 1 without one. */
  readonly weight: number;
  /** Whether the lane is paused. */
  readonly isPaused: boolean;
  /** Whether the lane is ordered. */
  readonly isOrdered: boolean;
  /** The ms until its rate lets a job through, or 0 while it does. */
  readonly restMs: number;
  /** What holds the lane back, if anything. */
  readonly obstacle: "" | "paused" | "backoff" | "rate" | "concurrency" | "order";
  /** How many jobs could start. */
  readonly runnable: number;
  /** The ID of its next job, or empty. */
  readonly nextJob: Bytes;
  /** Its backlog cap, or 0 for none. */
  readonly cap: number;
  /** Its rate's maximum, or 0 for none. */
  readonly rateMax: number;
  /** Its rate's duration. */
  readonly rateDurationMs: number;
  /** Its rate's burst: -1 for `window`, 0 for `sliding`. */
  readonly rateBurst: number;
  /** The settings that it has itself, as the sum of 1 (limit), 2 (rate), 4 (order) and 8 (cap). */
  readonly ownFlags: number;
  /** Its flags in `gexempt`. */
  readonly exemptFlags: number;
  /** The later of the next job's `ready_at` and `due`, or 0. */
  readonly readyAt: number;
  /** The jobs that count towards its cap, or 0 without one. */
  readonly backlog: number;
  /** Only if some of its jobs wait for a named limiter: their number. */
  readonly limited: number | undefined;
  /** The ID of the oldest of those. */
  readonly oldestLimited: Bytes | undefined;
  /** Its ready time. */
  readonly limitedReadyAt: number | undefined;
}

export function decodeLanestatusLane(reply: Reply | undefined): LanestatusLane {
  const items = listOf(reply);
  return {
    depth: numberReply(items[0]),
    active: numberReply(items[1]),
    limit: numberReply(items[2]),
    weight: numberReply(items[3]),
    isPaused: items[4] === 1,
    isOrdered: items[5] === 1,
    restMs: numberReply(items[6]),
    obstacle: bytesReply(items[7]) as "" | "paused" | "backoff" | "rate" | "concurrency" | "order",
    runnable: numberReply(items[8]),
    nextJob: bytesReply(items[9]),
    cap: numberReply(items[10]),
    rateMax: numberReply(items[11]),
    rateDurationMs: numberReply(items[12]),
    rateBurst: numberReply(items[13]),
    ownFlags: numberReply(items[14]),
    exemptFlags: numberReply(items[15]),
    readyAt: numberReply(items[16]),
    backlog: numberReply(items[17]),
    limited: items[18] === undefined ? undefined : numberReply(items[18]),
    oldestLimited: items[19] === undefined ? undefined : bytesReply(items[19]),
    limitedReadyAt: items[20] === undefined ? undefined : numberReply(items[20]),
  };
}

/** The reply of `LANESTATUS`. */
export interface LanestatusReply {
  /** The server time in ms. */
  readonly now: number;
  /** One list for each lane. */
  readonly lanes: LanestatusLane[];
}

export function decodeLanestatusReply(reply: Reply | undefined): LanestatusReply {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    lanes: listOf(items.slice(1)).map(decodeLanestatusLane),
  };
}
