/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { flatReply, numberReply } from "../../command-reply.ts";

/** One record of a flat list in the reply of `LANECOUNTS`. */
export interface LanecountsLane {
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
}

function readLanecountsLane(items: readonly Reply[], at: number): LanecountsLane {
  return {
    depth: numberReply(items[at]),
    active: numberReply(items[at + 1]),
    limit: numberReply(items[at + 2]),
    weight: numberReply(items[at + 3]),
    isPaused: items[at + 4] === 1,
    isOrdered: items[at + 5] === 1,
    restMs: numberReply(items[at + 6]),
  };
}

export function decodeLanecountsLaneList(reply: Reply | undefined): LanecountsLane[] {
  return flatReply(reply, 7, readLanecountsLane);
}

/** The reply of `LANECOUNTS`. */
export type LanecountsReply = LanecountsLane[];

export function decodeLanecountsReply(reply: Reply | undefined): LanecountsReply {
  return decodeLanecountsLaneList(reply);
}
