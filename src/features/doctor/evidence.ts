/** Parses `EXAMINE` replies. Each is an atomic snapshot, so checks never see a partial transition. */

import type { Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";

/** Job hash fields, in reply order. */
export const EXAMINED_FIELDS = [
  "state",
  "attempts",
  "group",
  "priority",
  "owner",
  "stalled",
  "deferred",
  "finished_at",
  "wait",
  "held",
  "due",
  "expires",
  "cost",
] as const;

/** Sets whose scores come first in the reply. The job's lane and the requested lane follow. */
const EXAMINED_SETS = ["pending", "active", "schedule", "dead", "completed"] as const;

/** A snapshot of one job. */
export interface JobEvidence {
  readonly id: Bytes;
  /** The additional lane that was searched, or empty. */
  readonly lane: Bytes;
  /** The {@link EXAMINED_FIELDS} present in the hash. */
  readonly fields: ReadonlyMap<Bytes, Bytes>;
  /** All field names; empty if the hash is missing. */
  readonly names: readonly Bytes[];
  /** The job's score in each set that contains it, by key suffix. */
  readonly places: ReadonlyMap<Bytes, number>;
  /** Whether the job is in `expiry`, the retention index of finished jobs. */
  readonly isToGo: boolean;
  /** The job's score in `ttl`, if any. */
  readonly timedAt: number | undefined;
  /** Orphaned side keys, such as `logs` and `lock`. */
  readonly side: readonly Bytes[];
  /** The job's predecessor, if any. */
  readonly leader: LeaderEvidence | undefined;
  /** Child counts; `undefined` if the job was never a parent. */
  readonly family: FamilyEvidence | undefined;
}

/** A parent's child counts. */
export interface FamilyEvidence {
  /** The stored count. */
  readonly count: Bytes;
  /** Unfinished children; `undefined` if there are too many to check. */
  readonly open: number | undefined;
  /** Recorded children. Other client implementations record none. */
  readonly children: number;
}

/** A job that must finish before its successor runs. */
export interface LeaderEvidence {
  /** Its state; `undefined` if its hash is missing. */
  readonly state: Bytes | undefined;
  /** Its successor. */
  readonly next: Bytes | undefined;
}

/** A snapshot of one lane. */
export interface LaneEvidence {
  readonly lane: Bytes;
  readonly depth: number;
  readonly isPaused: boolean;
  readonly limit: Bytes | undefined;
  readonly active: Bytes | undefined;
  readonly weight: Bytes | undefined;
  readonly isOrdered: boolean;
  /** Occurrences on the ring, capped at 2. */
  readonly places: number;
  /** The actual number of leased jobs; `undefined` if not requested or too many to count. */
  readonly leased: number | undefined;
  /** The queried jobs that are scheduled and block this lane. */
  readonly holders: readonly Bytes[];
  /** Whether it is off the ring because it is rate-limited. */
  readonly isThrottled: boolean;
  /** Whether it is throttled without having a rate limit. */
  readonly isThrottledWithoutLimit: boolean;
}

/** A snapshot of one deduplication key. */
export interface DedupEvidence {
  readonly dedup: Bytes;
  readonly holder: Bytes;
  readonly isAlive: boolean;
  readonly isExpiring: boolean;
}

/** The result of one `EXAMINE`. */
export interface Evidence {
  /** The server's clock, in Unix ms. */
  readonly nowMs: number;
  readonly lane: LaneEvidence | undefined;
  readonly dedup: DedupEvidence | undefined;
  readonly jobs: readonly JobEvidence[];
}

/** The subjects of an `EXAMINE` request. */
export interface Question {
  readonly lane: Bytes;
  readonly dedup: Bytes;
  readonly ids: readonly Bytes[];
}

/** Parses an `EXAMINE` reply. */
export function evidenceOf(question: Question, reply: Reply): Evidence {
  const [now, lane, dedup, jobs] = listOf(reply);
  const seen = listOf(jobs).map((job, at) => jobOf(question.ids[at] ?? "", question.lane, listOf(job)));
  return {
    nowMs: Number(now),
    lane: question.lane === "" ? undefined : laneOf(question.lane, listOf(lane), seen),
    dedup: dedupOf(question.dedup, listOf(dedup)),
    jobs: seen,
  };
}

/** Whether a scheduled job is blocking its lane. */
export function holdsLane({ fields }: JobEvidence): boolean {
  return fields.get("state") === "scheduled" && fields.has("held") && fields.has("group");
}

/** Narrows a reply to a list. */
export function listOf(reply: Reply | undefined): readonly Reply[] {
  return typeof reply === "object" && reply !== null ? reply : [];
}

/** The text of a reply, `undefined` for nil. */
export function textIn(reply: Reply | undefined): Bytes | undefined {
  return reply === null || reply === undefined ? undefined : String(reply);
}

function jobOf(id: Bytes, lane: Bytes, reply: readonly Reply[]): JobEvidence {
  const [values, names, scores, side, leader, family] = reply;
  const fields = new Map<Bytes, Bytes>();
  for (const [at, value] of listOf(values).entries()) {
    const text = textIn(value);
    const field = EXAMINED_FIELDS[at];
    if (text !== undefined && field !== undefined) fields.set(field, text);
  }
  const group = fields.get("group");
  const suffixes = [...EXAMINED_SETS, laneSuffix(group ?? ""), laneSuffix(lane), "expiry", "awaiting", "ttl"];
  const places = new Map<Bytes, number>();
  for (const [at, score] of listOf(scores).entries()) {
    const suffix = suffixes[at];
    if (score !== null && suffix !== undefined) places.set(suffix, Number(score));
  }
  const isToGo = places.delete("expiry");
  const timedAt = places.get("ttl");
  places.delete("ttl");
  const left = listOf(side).map(String);
  return {
    id,
    lane,
    fields,
    names: listOf(names).map(String),
    places,
    isToGo,
    timedAt,
    side: left,
    leader: leaderOf(leader),
    family: familyOf(family),
  };
}

function leaderOf(reply: Reply | undefined): LeaderEvidence | undefined {
  const parts = listOf(reply);
  return parts.length === 0 ? undefined : { state: textIn(parts[0]), next: textIn(parts[1]) };
}

function familyOf(reply: Reply | undefined): FamilyEvidence | undefined {
  const [count, open, children] = listOf(reply);
  if (count === undefined) return undefined;
  return { count: String(count), open: Number(open) < 0 ? undefined : Number(open), children: Number(children) };
}

function laneOf(lane: Bytes, parts: readonly Reply[], jobs: readonly JobEvidence[]): LaneEvidence {
  const leased = Number(parts[7]);
  return {
    lane,
    depth: Number(parts[0]),
    isPaused: parts[1] === 1,
    limit: textIn(parts[2]),
    active: textIn(parts[3]),
    weight: textIn(parts[4]),
    isOrdered: parts[5] === 1,
    places: Number(parts[6]),
    leased: leased < 0 ? undefined : leased,
    holders: jobs.filter((job) => holdsLane(job) && job.fields.get("group") === lane).map((job) => job.id),
    isThrottled: parts[8] === 1,
    isThrottledWithoutLimit: parts[8] === 2,
  };
}

function dedupOf(dedup: Bytes, [holder, alive, ends]: readonly Reply[]): DedupEvidence | undefined {
  const text = textIn(holder);
  return text === undefined ? undefined : { dedup, holder: text, isAlive: alive === 1, isExpiring: ends === 1 };
}

/** The suffix of a lane's set. */
export function laneSuffix(lane: Bytes): Bytes {
  return `g:${lane}:pending`;
}
