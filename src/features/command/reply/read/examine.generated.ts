/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, codeReply, listOf, numberReply } from "../../command-reply.ts";

const THROTTLE_NAMES = { "0": "none", "1": "throttled", "2": "throttled_without_limit" } as const;

/** The part `lane` of the reply of `EXAMINE`. */
export interface ExamineLane {
  /** Waiting jobs. */
  readonly depth: number;
  readonly isPaused: boolean;
  /** Its stored limit. */
  readonly limit: Bytes | undefined;
  /** Its counter of active jobs. */
  readonly active: Bytes | undefined;
  /** Its stored weight. */
  readonly weight: Bytes | undefined;
  readonly isOrdered: boolean;
  /** How often it appears on the ring, at most 2. */
  readonly places: number;
  /** Its leased jobs as counted. -1 if not requested, or if more than 1000 jobs of the queue are leased. */
  readonly leased: number;
  /** Whether it is rate-limited. */
  readonly throttle: "none" | "throttled" | "throttled_without_limit";
}

export function decodeExamineLane(reply: Reply | undefined): ExamineLane {
  const items = listOf(reply);
  return {
    depth: numberReply(items[0]),
    isPaused: items[1] === 1,
    limit: items[2] === null ? undefined : bytesReply(items[2]),
    active: items[3] === null ? undefined : bytesReply(items[3]),
    weight: items[4] === null ? undefined : bytesReply(items[4]),
    isOrdered: items[5] === 1,
    places: numberReply(items[6]),
    leased: numberReply(items[7]),
    throttle: codeReply(items[8], THROTTLE_NAMES),
  };
}

/** The part `dedup` of the reply of `EXAMINE`. */
export interface ExamineDedup {
  /** The ID in the key. */
  readonly holder: Bytes;
  /** Whether that job exists. */
  readonly isAlive: boolean;
  /** Whether the key expires. */
  readonly isExpiring: boolean;
}

export function decodeExamineDedup(reply: Reply | undefined): ExamineDedup {
  const items = listOf(reply);
  return {
    holder: bytesReply(items[0]),
    isAlive: items[1] === 1,
    isExpiring: items[2] === 1,
  };
}

/** The part `fields` of the reply of `EXAMINE`. */
export interface ExamineFields {
  readonly state: Bytes | undefined;
  readonly attempts: Bytes | undefined;
  readonly group: Bytes | undefined;
  readonly priority: Bytes | undefined;
  readonly owner: Bytes | undefined;
  readonly stalled: Bytes | undefined;
  readonly deferred: Bytes | undefined;
  readonly finished_at: Bytes | undefined;
  readonly wait: Bytes | undefined;
  readonly held: Bytes | undefined;
  readonly due: Bytes | undefined;
  readonly expires: Bytes | undefined;
  readonly cost: Bytes | undefined;
}

export function decodeExamineFields(reply: Reply | undefined): ExamineFields {
  const items = listOf(reply);
  return {
    state: items[0] === null ? undefined : bytesReply(items[0]),
    attempts: items[1] === null ? undefined : bytesReply(items[1]),
    group: items[2] === null ? undefined : bytesReply(items[2]),
    priority: items[3] === null ? undefined : bytesReply(items[3]),
    owner: items[4] === null ? undefined : bytesReply(items[4]),
    stalled: items[5] === null ? undefined : bytesReply(items[5]),
    deferred: items[6] === null ? undefined : bytesReply(items[6]),
    finished_at: items[7] === null ? undefined : bytesReply(items[7]),
    wait: items[8] === null ? undefined : bytesReply(items[8]),
    held: items[9] === null ? undefined : bytesReply(items[9]),
    due: items[10] === null ? undefined : bytesReply(items[10]),
    expires: items[11] === null ? undefined : bytesReply(items[11]),
    cost: items[12] === null ? undefined : bytesReply(items[12]),
  };
}

/** The part `scores` of the reply of `EXAMINE`. */
export interface ExamineScores {
  readonly pending: Bytes | undefined;
  readonly active: Bytes | undefined;
  readonly schedule: Bytes | undefined;
  readonly dead: Bytes | undefined;
  readonly completed: Bytes | undefined;
  /** In the lane of its job hash. */
  readonly ownLane: Bytes | undefined;
  /** In the given lane, if that is another. */
  readonly givenLane: Bytes | undefined;
  readonly expiry: Bytes | undefined;
  readonly awaiting: Bytes | undefined;
  readonly ttl: Bytes | undefined;
}

export function decodeExamineScores(reply: Reply | undefined): ExamineScores {
  const items = listOf(reply);
  return {
    pending: items[0] === null ? undefined : bytesReply(items[0]),
    active: items[1] === null ? undefined : bytesReply(items[1]),
    schedule: items[2] === null ? undefined : bytesReply(items[2]),
    dead: items[3] === null ? undefined : bytesReply(items[3]),
    completed: items[4] === null ? undefined : bytesReply(items[4]),
    ownLane: items[5] === null ? undefined : bytesReply(items[5]),
    givenLane: items[6] === null ? undefined : bytesReply(items[6]),
    expiry: items[7] === null ? undefined : bytesReply(items[7]),
    awaiting: items[8] === null ? undefined : bytesReply(items[8]),
    ttl: items[9] === null ? undefined : bytesReply(items[9]),
  };
}

/** The part `leader` of the reply of `EXAMINE`. */
export interface ExamineLeader {
  /** That job's state. */
  readonly state: Bytes | undefined;
  /** The job that it names as its next. */
  readonly next: Bytes | undefined;
}

export function decodeExamineLeader(reply: Reply | undefined): ExamineLeader {
  const items = listOf(reply);
  return {
    state: items[0] === null ? undefined : bytesReply(items[0]),
    next: items[1] === null ? undefined : bytesReply(items[1]),
  };
}

/** The part `family` of the reply of `EXAMINE`. */
export interface ExamineFamily {
  /** Its stored count of unfinished children. */
  readonly count: Bytes;
  /** Its unfinished children as counted, or -1 if there are too many. */
  readonly open: number;
  /** Its recorded children. */
  readonly children: number;
}

export function decodeExamineFamily(reply: Reply | undefined): ExamineFamily {
  const items = listOf(reply);
  return {
    count: bytesReply(items[0]),
    open: numberReply(items[1]),
    children: numberReply(items[2]),
  };
}

/** The part `job` of the reply of `EXAMINE`. */
export interface ExamineJob {
  /** These fields of the job hash, or an empty list if there is none. */
  readonly fields: ExamineFields | undefined;
  /** The names of all its fields. */
  readonly names: Bytes[];
  /** Its score in each of these sets. */
  readonly scores: ExamineScores;
  /** The side keys that are left when there is no job hash. */
  readonly sideKeys: Bytes[];
  /** The job that it runs after, or an empty list. */
  readonly leader: ExamineLeader | undefined;
  /** Its children, or an empty list if it never had any. */
  readonly family: ExamineFamily | undefined;
}

export function decodeExamineJob(reply: Reply | undefined): ExamineJob {
  const items = listOf(reply);
  return {
    fields: listOf(items[0]).length === 0 ? undefined : decodeExamineFields(items[0]),
    names: listOf(items[1]).map(bytesReply),
    scores: decodeExamineScores(items[2]),
    sideKeys: listOf(items[3]).map(bytesReply),
    leader: listOf(items[4]).length === 0 ? undefined : decodeExamineLeader(items[4]),
    family: listOf(items[5]).length === 0 ? undefined : decodeExamineFamily(items[5]),
  };
}

/** The reply of `EXAMINE`. */
export interface ExamineReply {
  /** The server time in ms. */
  readonly now: number;
  /** The lane, or an empty list if none was requested. */
  readonly lane: ExamineLane | undefined;
  /** The deduplication key, or an empty list if it is missing or was not requested. */
  readonly dedup: ExamineDedup | undefined;
  /** One list for each given ID. */
  readonly jobs: ExamineJob[];
}

export function decodeExamineReply(reply: Reply | undefined): ExamineReply {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    lane: listOf(items[1]).length === 0 ? undefined : decodeExamineLane(items[1]),
    dedup: listOf(items[2]).length === 0 ? undefined : decodeExamineDedup(items[2]),
    jobs: listOf(items[3]).map(decodeExamineJob),
  };
}
