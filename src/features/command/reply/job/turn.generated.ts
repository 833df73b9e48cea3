/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, flatReply, listOf, numberReply } from "../../command-reply.ts";

/** One record of a flat list in the reply of `TURN`. */
export interface TurnException {
  /** The acknowledgement's position, from 0. */
  readonly position: number;
  /** What happened instead. */
  readonly verdict: Bytes;
}

function readTurnException(items: readonly Reply[], at: number): TurnException {
  return {
    position: numberReply(items[at]),
    verdict: bytesReply(items[at + 1]),
  };
}

export function decodeTurnExceptionList(reply: Reply | undefined): TurnException[] {
  return flatReply(reply, 2, readTurnException);
}

/** One record of a flat list in the reply of `TURN`. */
export interface TurnJob {
  /** The job's ID. */
  readonly id: Bytes;
  /** The fencing token, which is the job's `attempts`. */
  readonly token: number;
  /** The job's data. */
  readonly payload: Bytes;
  /** The job's name. This item and the next ones are empty if unset. */
  readonly name: Bytes;
  /** The job's options. */
  readonly opts: Bytes;
  /** The job's lane. */
  readonly lane: Bytes;
  /** The number of expired leases. */
  readonly stalled: Bytes;
  /** How often the job was delayed or requeued. */
  readonly deferred: Bytes;
}

function readTurnJob(items: readonly Reply[], at: number): TurnJob {
  return {
    id: bytesReply(items[at]),
    token: numberReply(items[at + 1]),
    payload: bytesReply(items[at + 2]),
    name: bytesReply(items[at + 3]),
    opts: bytesReply(items[at + 4]),
    lane: bytesReply(items[at + 5]),
    stalled: bytesReply(items[at + 6]),
    deferred: bytesReply(items[at + 7]),
  };
}

export function decodeTurnJobList(reply: Reply | undefined): TurnJob[] {
  return flatReply(reply, 8, readTurnJob);
}

const WORKER_NAMES = { "-1": "unknown", "0": "running", "1": "paused" } as const;

const PREFETCH_NAMES = {
  "0": "denied",
  "1": "granted",
  "2": "blocked",
  "3": "granted_unannounced",
  "4": "blocked_unannounced",
} as const;

/** One record of a flat list in the reply of `TURN`. */
export interface TurnDeadline {
  /** The job's ID. */
  readonly id: Bytes;
  /** When its time to live would have ended. */
  readonly at: number;
  /** The ms until then. */
  readonly leftMs: number;
}

function readTurnDeadline(items: readonly Reply[], at: number): TurnDeadline {
  return {
    id: bytesReply(items[at]),
    at: numberReply(items[at + 1]),
    leftMs: numberReply(items[at + 2]),
  };
}

export function decodeTurnDeadlineList(reply: Reply | undefined): TurnDeadline[] {
  return flatReply(reply, 3, readTurnDeadline);
}

/** The reply of `TURN`. */
export interface TurnReply {
  /** The acknowledgements with an unexpected outcome. */
  readonly exceptions: TurnException[];
  /** The ms until the head of `schedule` is due or a limit lets jobs through again, or -1 for none. */
  readonly dueMs: number;
  /** How many jobs fell due, including ends of limits. */
  readonly moved: number;
  /** The claimed jobs. Those beyond the first `want` are prefetched. */
  readonly jobs: TurnJob[];
  /** After `w`: whether an operator has paused the worker, and then nothing is claimed. After `p` without `w`, it is `unknown`. */
  readonly worker: "unknown" | "running" | "paused" | undefined;
  /** After `p`: the prefetch state. `blocked` means that the next job needs a free slot. The last two occur only after `i` or `y`, if the prefetched jobs need an `e` run. */
  readonly prefetch: "denied" | "granted" | "blocked" | "granted_unannounced" | "blocked_unannounced" | undefined;
  /** After `q`: the times to live that the claim has ended. */
  readonly deadlines: TurnDeadline[] | undefined;
  /** After `j`: the journal of the only claimed job. */
  readonly stepJournal: Reply | undefined;
}

export function decodeTurnReply(reply: Reply | undefined): TurnReply {
  const items = listOf(reply);
  return {
    exceptions: decodeTurnExceptionList(items[0]),
    dueMs: numberReply(items[1]),
    moved: numberReply(items[2]),
    jobs: decodeTurnJobList(items[3]),
    worker: items[4] === undefined ? undefined : codeReply(items[4], WORKER_NAMES),
    prefetch: items[5] === undefined ? undefined : codeReply(items[5], PREFETCH_NAMES),
    deadlines: items[6] === undefined ? undefined : decodeTurnDeadlineList(items[6]),
    stepJournal: items[7],
  };
}
