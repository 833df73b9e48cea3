/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf, numberReply } from "../../command-reply.ts";

const UPKEEP_NAMES = { "0": "none", "1": "waiting", "2": "implicit_lanes", "3": "both" } as const;

/** The part `death` of the reply of `SWEEP`. */
export interface SweepDeath {
  /** The job's ID. */
  readonly id: Bytes;
  /** Why it died. */
  readonly reason: "expired" | "deadline" | "child" | "crashed" | "cancelled";
  /** Its error. */
  readonly error: Bytes;
  /** Its name. This item and the next ones are fields of the job hash, and empty if absent. */
  readonly name: Bytes;
  /** The job's data. */
  readonly payload: Bytes;
  /** Its alias. */
  readonly alias: Bytes;
  /** The field `group`. */
  readonly lane: Bytes;
  /** The field `clean_up`. */
  readonly cleanUp: Bytes;
  /** Its options. */
  readonly opts: Bytes;
}

export function decodeSweepDeath(reply: Reply | undefined): SweepDeath {
  const items = listOf(reply);
  return {
    id: bytesReply(items[0]),
    reason: bytesReply(items[1]) as "expired" | "deadline" | "child" | "crashed" | "cancelled",
    error: bytesReply(items[2]),
    name: bytesReply(items[3]),
    payload: bytesReply(items[4]),
    alias: bytesReply(items[5]),
    lane: bytesReply(items[6]),
    cleanUp: bytesReply(items[7]),
    opts: bytesReply(items[8]),
  };
}

/** The reply of `SWEEP`. */
export interface SweepReply {
  /** The IDs of the requeued jobs. */
  readonly recovered: Bytes[];
  /** The IDs of the jobs that stalled too often. */
  readonly dead: Bytes[];
  /** With `dead_n`, like the next six items: the number of retained jobs examined. */
  readonly retainedChecked: number | undefined;
  /** The number of leases dropped because the job was missing. */
  readonly droppedLeases: number | undefined;
  /** Whether a wake-up signal is pending. */
  readonly hasWakeSignal: boolean | undefined;
  /** The IDs of the jobs whose TTL expired. */
  readonly expired: Bytes[] | undefined;
  /** The number of `ttl` entries examined. */
  readonly ttlChecked: number | undefined;
  /** Whether the outbox has signals. */
  readonly hasFlowSignals: boolean | undefined;
  /** The ms until the next scheduler occurrence: 0 if one is due, -1 for none. */
  readonly schedulerInMs: number | undefined;
  /** With `horizon_ms`: the ms until a lease, TTL, retention age, delay or rate limit next ends, at most that value. */
  readonly quietMs: number | undefined;
  /** With `upkeep`: `waiting` if parents wait or lanes are held, `implicit_lanes` if such lanes are due for a check. */
  readonly upkeep: "none" | "waiting" | "implicit_lanes" | "both" | undefined;
  /** With `deadlines`: whether jobs have deadlines, which `OVERDUE` enforces. */
  readonly hasDeadlines: boolean | undefined;
  /** With `deadlines`: whether jobs wait for a named limiter. Without `deaths`, it is omitted instead of 0. */
  readonly hasLines: boolean | undefined;
  /** With `deaths`: the jobs that have died outside a handler, each reported once. */
  readonly deaths: SweepDeath[] | undefined;
  /** With `tags`: whether `gindex:tags` or `gindex:untagged` has entries, which `TPRUNE` keeps bounded. */
  readonly hasTags: boolean | undefined;
}

export function decodeSweepReply(reply: Reply | undefined): SweepReply {
  const items = listOf(reply);
  return {
    recovered: listOf(items[0]).map(bytesReply),
    dead: listOf(items[1]).map(bytesReply),
    retainedChecked: items[2] === undefined ? undefined : numberReply(items[2]),
    droppedLeases: items[3] === undefined ? undefined : numberReply(items[3]),
    hasWakeSignal: items[4] === undefined ? undefined : items[4] === 1,
    expired: items[5] === undefined ? undefined : listOf(items[5]).map(bytesReply),
    ttlChecked: items[6] === undefined ? undefined : numberReply(items[6]),
    hasFlowSignals: items[7] === undefined ? undefined : items[7] === 1,
    schedulerInMs: items[8] === undefined ? undefined : numberReply(items[8]),
    quietMs: items[9] === undefined ? undefined : numberReply(items[9]),
    upkeep: items[10] === undefined ? undefined : codeReply(items[10], UPKEEP_NAMES),
    hasDeadlines: items[11] === undefined ? undefined : items[11] === 1,
    hasLines: items[12] === undefined ? undefined : items[12] === 1,
    deaths: items[13] === undefined ? undefined : listOf(items[13]).map(decodeSweepDeath),
    hasTags: items[14] === undefined ? undefined : items[14] === 1,
  };
}
