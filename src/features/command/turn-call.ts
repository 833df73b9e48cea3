/**
 * Encodes `TURN` acknowledgements as (op, count, job…) runs and parses the reply (spec/job/turn.json).
 *
 * Order is preserved because the reply refers to positions. Sort by `op` to minimize arguments.
 */

import type { Reply } from "../../core/engine/engine.ts";
import { arrayOf, type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { assertValidId } from "../../protocol/id.ts";
import { type Data, dataBytes, decimal } from "./command-arguments.ts";
import { bytesReply, listOf, numberReply } from "./command-reply.ts";
import type { RetentionPolicy } from "./retention-policy.ts";

/**
 * A job acknowledgement: `c` complete, `r` complete with a result, `f` fail (retry or dead), `k` dead, `d` delay by
 * `ms`, `a` delay until server time `ms`, `b` requeue, `l` requeue and rate-limit the queue for `ms`, `g` the same for
 * its lane.
 */
export type Settlement =
  | { readonly op: "c" | "b"; readonly id: string; readonly token: number }
  | { readonly op: "r"; readonly id: string; readonly token: number; readonly result: Data }
  | {
      readonly op: "f";
      readonly id: string;
      readonly token: number;
      readonly delayMs: number;
      readonly maxAttempts: number;
      readonly error: Data;
    }
  | { readonly op: "k"; readonly id: string; readonly token: number; readonly error: Data }
  | { readonly op: "d" | "a" | "l" | "g"; readonly id: string; readonly token: number; readonly ms: number };

/** A leased job returned by `TURN` or `OWNED`. */
export class TurnJob {
  readonly id: string;
  /** The fencing token, required on every write by the lease holder. */
  readonly token: number;
  /** {@link TurnJob.payload} as a byte string, for callers that decode it themselves. */
  readonly bytes: Bytes;
  /** The job name, or empty if none is stored. */
  readonly name: string;
  /** The job's option overrides as JSON, or empty. */
  readonly opts: string;
  /** The lane name, or empty. */
  readonly lane: string;
  /** The number of expired leases. */
  readonly stalled: number;
  /** How often it was delayed or requeued. */
  readonly deferred: number;

  /** Reads eight reply elements starting at `at`. */
  constructor(parts: readonly Reply[], at: number) {
    this.id = bytesReply(parts[at]);
    this.token = numberReply(parts[at + 1]);
    this.bytes = bytesReply(parts[at + 2]);
    this.name = textReply(parts[at + 3]);
    this.opts = textReply(parts[at + 4]);
    this.lane = textReply(parts[at + 5]);
    this.stalled = countReply(parts[at + 6]);
    this.deferred = countReply(parts[at + 7]);
  }

  /** The raw payload. Each access returns a new copy. */
  get payload(): Uint8Array {
    return arrayOf(this.bytes);
  }
}

/** Reply elements per job. */
const JOB_PARTS = 8;

const PREFETCH_STATES = ["denied", "granted", "blocked", "granted", "blocked"] as const;

/** From this state on, the prefetched jobs have no `active` event yet. */
const FIRST_UNANNOUNCED_STATE = 3;

/** Whether the server allows prefetch. `blocked` means that it does, but the next job needs a free slot. */
export type PrefetchState = (typeof PREFETCH_STATES)[number];

/** The parsed reply of `TURN`. */
export interface TurnReply {
  /** Outcomes that differ from the requested one, by acknowledgement index. */
  readonly exceptions: Map<number, string>;
  /** Milliseconds until the next scheduled job is due, if there is one. */
  readonly dueMs: number | undefined;
  /** The number of scheduled jobs promoted. */
  readonly moved: number;
  readonly jobs: TurnJob[];
  /** Whether the worker is paused remotely; `undefined` if the call had no `presence`. */
  readonly isPaused: boolean | undefined;
  /** Absent unless the call had a `p` run and the server supports it. */
  readonly prefetch?: PrefetchState | undefined;
  /** Present if listeners learn of the prefetched jobs only from an `e` run. */
  readonly isUnannounced?: true;
  /** The TTLs that the claim ended, by job ID. Absent unless there are any and the call had a `q` run. */
  readonly deadlines?: ReadonlyMap<string, { readonly at: number; readonly leftMs: number }> | undefined;
}

/** A worker's registration, sent at most once per heartbeat. */
export interface Presence {
  /** The heartbeat interval. A worker that misses ten is considered gone. */
  readonly beatMs: number;
  /** 0 means that the worker is closing or not taking jobs. */
  readonly concurrency: number;
  /** The job names it handles; `undefined` for all. A list over 1024 bytes of JSON is reported as all. */
  readonly names?: readonly string[] | undefined;
  /** Further members of the registry entry. They are omitted if the names leave no room. */
  readonly details?: {
    readonly active: number;
    readonly startedAt: number;
    readonly version: string;
    readonly isPoolFull?: true;
    readonly isPausedLocally?: true;
  };
}

/** The protocol's size limit for the name list. */
const NAMES_BYTES_MAX = 1024;

/** Encodes a worker's registration, which goes between `want` and the acknowledgements. */
export function presenceArguments({ beatMs, concurrency, names, details }: Presence): Bytes[] {
  const text = bytesOf(JSON.stringify(names ?? null));
  const listed = text.length > NAMES_BYTES_MAX ? "null" : text;
  const detailed = details === undefined ? listed : `${listed},${bytesOf(JSON.stringify(details)).slice(1, -1)}`;
  const entry = detailed.length > NAMES_BYTES_MAX ? listed : detailed;
  return ["w", "1", decimal(beatMs, "beatMs"), decimal(concurrency, "concurrency"), entry];
}

/** Encodes the retention settings for the acknowledgements that follow. */
export function policyArguments(retention: RetentionPolicy): Bytes[] {
  return ["t", "1", ...retention.args];
}

/** Like {@link policyArguments}, if only completions follow. A count alone has a shorter form. */
export function completionPolicyArguments(retention: RetentionPolicy): Bytes[] {
  return retention.onlyCount === undefined ? policyArguments(retention) : ["n", "1", retention.onlyCount];
}

/** Encodes the acknowledgements. */
export function settlementArguments(settlements: readonly Settlement[]): Bytes[] {
  const args: Bytes[] = [];
  let countAt = -1;
  let count = 0;
  let op = "";
  for (const settlement of settlements) {
    if (settlement.op !== op) {
      if (countAt >= 0) args[countAt] = String(count);
      op = settlement.op;
      count = 0;
      countAt = args.push(op, "") - 1;
    }
    pushSettlement(args, settlement);
    count++;
  }
  if (countAt >= 0) args[countAt] = String(count);
  return args;
}

function pushSettlement(args: Bytes[], settlement: Settlement): void {
  args.push(assertValidId(settlement.id), decimal(settlement.token, "token"));
  switch (settlement.op) {
    case "c":
    case "b":
      return;
    case "r":
      args.push(dataBytes(settlement.result));
      return;
    case "f":
      args.push(decimal(settlement.delayMs, "delayMs"), decimal(settlement.maxAttempts, "maxAttempts"));
      args.push(dataBytes(settlement.error));
      return;
    case "k":
      args.push(dataBytes(settlement.error));
      return;
    case "d":
    case "a":
    case "l":
    case "g":
      args.push(decimal(settlement.ms, "ms"));
      return;
  }
}

/** Reads the reply of a `TURN`. */
export function turnReply(reply: Reply): TurnReply {
  const parts = listOf(reply);
  const dueMs = numberReply(parts[1]);
  const result: { -readonly [Key in keyof TurnReply]: TurnReply[Key] } = {
    exceptions: exceptionsOf(listOf(parts[0] ?? null)),
    dueMs: dueMs < 0 ? undefined : dueMs,
    moved: numberReply(parts[2]),
    jobs: turnJobs(parts[3] ?? null),
    isPaused: parts[4] === undefined || parts[4] === -1 ? undefined : parts[4] === 1,
  };
  if (parts[5] !== undefined) {
    const state = numberReply(parts[5]);
    result.prefetch = PREFETCH_STATES[state];
    if (state >= FIRST_UNANNOUNCED_STATE) result.isUnannounced = true;
  }
  if (parts[6] !== undefined) result.deadlines = deadlinesOf(listOf(parts[6]));
  return result;
}

/** The reply of `SREAD` for the only claimed job, if a `j` run added it to the reply of a `TURN`. */
export function turnStepJournal(reply: Reply): Reply | undefined {
  return listOf(reply)[7];
}

/** Reads a flat list of jobs. */
export function turnJobs(reply: Reply): TurnJob[] {
  const parts = listOf(reply);
  const jobs: TurnJob[] = [];
  for (let at = 0; at + JOB_PARTS <= parts.length; at += JOB_PARTS) jobs.push(new TurnJob(parts, at));
  return jobs;
}

function deadlinesOf(parts: readonly Reply[]): TurnReply["deadlines"] {
  const deadlines = new Map<string, { at: number; leftMs: number }>();
  for (let at = 0; at + 2 < parts.length; at += 3) {
    deadlines.set(bytesReply(parts[at]), { at: numberReply(parts[at + 1]), leftMs: numberReply(parts[at + 2]) });
  }
  return deadlines;
}

function exceptionsOf(parts: readonly Reply[]): Map<number, string> {
  const exceptions = new Map<number, string>();
  for (let at = 0; at + 1 < parts.length; at += 2) {
    exceptions.set(numberReply(parts[at]), bytesReply(parts[at + 1]));
  }
  return exceptions;
}

/** Decodes a text field, with a fast path for empty ones. */
function textReply(reply: Reply | undefined): string {
  return reply === "" ? reply : textOf(bytesReply(reply));
}

/** Decodes a counter, which is absent until first incremented. */
function countReply(reply: Reply | undefined): number {
  return reply === "" || reply === null || reply === undefined ? 0 : numberReply(reply);
}
