/**
 * Claims jobs: moves them to `active` and increments their fencing tokens.
 *
 * An ID is dropped if its job hash is missing or places it elsewhere; a claim never creates a hash. One call is limited
 * to 1000 lookups or 1 MiB of payload (a single job may be larger). A delayed job in an ordered lane moves to the
 * schedule when it reaches the head, and then blocks the lane if it is still ordered.
 *
 * Hashes are read before IDs leave the set, and each pass ends by writing its leases. A `WRONGTYPE` error therefore
 * leaves every job either waiting or leased.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { addAtScore } from "../bulk.ts";
import { emitEvent, eventField, LIVE_ONLY, NO_AUDIENCE, publishEvent } from "../event/event.ts";
import { isOrdered, occupyLane, readLanes } from "../lane/lane.ts";
import { affords, charge, type Gate, openGate, type Rate } from "../rate-limit/limit.ts";
import { bookTokens, recallTokens } from "../remove/tokens.ts";
import { scoreOf } from "../row.ts";
import { endTimed, noteTimed, type Timed } from "./ttl.ts";
import { moveToLanes, takeTurns } from "./waiting.ts";

/** Maximum IDs examined, and so claimed, per call. */
const LOOKS_MAX = 1000;

/** Maximum payload bytes per reply, unless a single job is larger. */
export const PAYLOAD_MAX = 1048576;

/** Members per pass, well below Lua's unpack limit. */
const PASS_MAX = 400;

/** Maximum jobs routed to name lanes per call. Each costs as much as an add. */
const SORT_MAX = 200;

/** Maximum jobs expired per call. Each costs as much as an acknowledgement. */
const OVERDUE_MAX = 100;

/** The working state of one claim. */
export interface Claim {
  readonly base: Bytes;
  readonly active: Bytes;
  /** Written to `owner`. If empty, the claimed jobs have no owner. */
  readonly worker: Bytes;
  readonly leaseMs: number;
  /** Eight items per job: id, token, payload, name, opts, lane, stalled, deferred. */
  readonly jobs: (Bytes | number)[];
  taken: number;
  looks: number;
  payload: number;
  /** Whether the budget ran out with work remaining. */
  full: boolean;
  /** The size of `tokens`. Set by the caller. */
  tokens: number;
  /** Whether an ordered lane's head moved to the schedule and blocks the lane. The lane loop resets it. */
  held: boolean;
  /** IDs moved to the schedule. */
  readonly late: Bytes[];
  /** The allowance under the queue's limits. */
  gate: Gate;
  /** The current lane's rate limit. Set by the caller. */
  laneRate: Rate | false;
  /** Whether the next job's cost exceeds a rate limit's remaining capacity. The lane loop resets it per lane. */
  short: boolean;
  /** The number of jobs routed from `pending` to name lanes. */
  sorted: number;
  /** The size of `ttl`. Set by the caller. */
  timed: number;
  /** Whether the caller fails doomed jobs itself, so that the claim must not expire them. */
  takesDoomed: boolean;
  /** The number of jobs whose TTL expired. */
  overdue: number;
  /** The event subscription level. Set by the caller. */
  audience: number;
  /** Whether further claims are prefetched. They are reserved, and a job that needs a free slot sets `short`. */
  prefetches: boolean;
  /** Whether claims write `started_at`, which turns on the job's history. */
  stamps: boolean;
  /** IDs of the claimed jobs that have stalled before. */
  readonly stalled: Bytes[];
}

/** Creates an empty claim. */
export function startClaim(base: Bytes, active: Bytes, worker: Bytes, leaseMs: number): Claim {
  return {
    base,
    active,
    worker,
    leaseMs,
    jobs: [],
    taken: 0,
    looks: 0,
    payload: 0,
    full: false,
    tokens: 0,
    held: false,
    late: [],
    gate: openGate(0),
    laneRate: false,
    short: false,
    sorted: 0,
    timed: 0,
    takesDoomed: false,
    overdue: 0,
    audience: NO_AUDIENCE,
    prefetches: false,
    stamps: false,
    stalled: [],
  };
}

/** Writes all leases with one deadline. */
export function writeLeases(s: Server, active: Bytes, ids: Bytes[], leaseMs: number): void {
  addAtScore(s, active, s.now() + leaseMs, ids);
}

/** Parallel lists of the jobs that one pass will lease. Skipped jobs are rare, so their lists are allocated lazily. */
interface Pass extends Timed {
  readonly ids: Bytes[];
  readonly rows: Bytes[];
  readonly tokens: number[];
  /** Existing owners, which a claim without a worker must delete. */
  readonly owners: (Bytes | false)[];
  /** The lanes of any lane jobs found in `pending`. */
  foreign: Bytes[];
  /** IDs that are not yet due, and their due times. */
  late: Bytes[];
  dues: Bytes[];
  /** IDs to route, with their lanes and priorities. */
  sorted: Bytes[];
  lanes: Bytes[];
  scores: number[];
}

/** Whether a lane job is not yet due. `due` is the tenth field. */
function isLate(s: Server, fields: (Bytes | false)[]): boolean {
  const due = fields[9];
  return due !== false && s.int(due, 0, NUMBER_MAX) && s.num(due) > s.now();
}

/**
 * Schedules jobs that left their lane but are not yet due. An ordered lane has only one, which blocks it.
 *
 * @cold
 */
function postpone(s: Server, lease: Claim, pass: Pass, lane: Bytes): void {
  const call = s.call;
  const stop = pass.late.length;
  for (let i = 0; i < stop; i += 1) {
    const id = pass.late[i];
    const row = `${lease.base}job:${id}`;
    if (lease.held) {
      call("HSET", row, "state", "scheduled", "held", "1");
      call("HINCRBY", `${lease.base}gactive`, lane, 1);
    } else call("HSET", row, "state", "scheduled");
    call("HDEL", row, "owner");
    call("ZADD", `${lease.base}schedule`, pass.dues[i], id);
    lease.late[lease.late.length] = id;
  }
}

/**
 * Records a job that is not yet due, and type-checks the keys needed to schedule it.
 *
 * @cold
 */
function noteLate(s: Server, lease: Claim, pass: Pass, id: Bytes, due: Bytes | false, lane: Bytes): void {
  const at = pass.late.length;
  if (at === 0) {
    s.call("ZCARD", `${lease.base}schedule`);
    pass.late = [];
    pass.dues = [];
  }
  pass.late[at] = id;
  pass.dues[at] = due === false ? "0" : due;
  if (isOrdered(s, lease.base, lane)) lease.held = true;
}

/** Returns the lane for a limited job name. */
function laneOfName(name: Bytes | false): Bytes {
  return name === false ? "@default" : `@${name}`;
}

/**
 * Returns whether the job's name has a limit. If so, type-checks its lane and records it for routing.
 *
 * @cold
 */
function noteSorted(s: Server, lease: Claim, pass: Pass, id: Bytes, name: Bytes | false): boolean {
  const call = s.call;
  const base = lease.base;
  const lane = laneOfName(name);
  if (call("HEXISTS", `${base}rate`, `m${lane}`) === 0) return false;
  readLanes(s, base, [lane], 1);
  const at = pass.sorted.length;
  if (at === 0) {
    pass.scores = [];
    pass.sorted = [];
    pass.lanes = [];
  }
  pass.scores[at] = scoreOf(s, call("HGET", `${base}job:${id}`, "priority"));
  pass.sorted[at] = id;
  pass.lanes[at] = lane;
  return true;
}

/**
 * Moves jobs taken from `pending` to their name lanes. New lanes miss this call's round, so work remains.
 *
 * @cold
 */
function sortIntoLanes(s: Server, lease: Claim, pass: Pass): void {
  moveToLanes(s, lease.base, pass.sorted, pass.lanes, pass.scores);
  lease.sorted += pass.sorted.length;
  if (lease.sorted >= SORT_MAX) lease.full = true;
}

/**
 * Writes the jobs that a pass removed but did not lease.
 *
 * @cold
 */
function placeAside(s: Server, lease: Claim, pass: Pass, lane: Bytes): void {
  if (pass.late.length > 0) postpone(s, lease, pass, lane);
  if (pass.sorted.length > 0) sortIntoLanes(s, lease, pass);
  if (pass.begun.length + pass.overdue.length > 0) endTimed(s, lease.base, pass);
  lease.overdue += pass.overdue.length;
  if (lease.overdue >= OVERDUE_MAX) lease.full = true;
}

/** Whether a rate limit applies to the claim. */
function isPaying(lease: Claim): boolean {
  return lease.gate.rate !== false || lease.laneRate !== false;
}

/** Whether the rate limits allow this cost. The lane is checked first, so that only it is blocked. */
function suffices(s: Server, lease: Claim, cost: Bytes | false): boolean {
  const ofLane = lease.laneRate;
  const ofQueue = lease.gate.rate;
  if (ofLane !== false && !affords(s, ofLane, cost)) return false;
  return ofQueue === false || affords(s, ofQueue, cost);
}

/** Charges a job's cost to the rate limits. */
function pay(s: Server, lease: Claim, cost: Bytes | false): void {
  const ofLane = lease.laneRate;
  const ofQueue = lease.gate.rate;
  if (ofLane !== false) charge(s, ofLane, cost);
  if (ofQueue !== false) charge(s, ofQueue, cost);
}

/**
 * Returns whether something prevents leasing a job, and records it after type-checking the affected keys. A job that
 * costs too much sets `short` and stays; all others leave their set.
 *
 * @cold
 */
function setAside(s: Server, lease: Claim, pass: Pass, id: Bytes, fields: (Bytes | false)[], lane: Bytes): boolean {
  const pays = isPaying(lease);
  const cost = pays ? s.call("HGET", `${lease.base}job:${id}`, "cost") : false;
  const goes = !pays || suffices(s, lease, cost);
  // An expired job is marked dead after this pass.
  if (lease.timed > 0 && noteTimed(s, lease.base, pass, id, goes, lease.takesDoomed)) return true;
  // A job with a limited name is routed to its name lane.
  const isNamed = lane === "" && fields[5] === false && lease.gate.named;
  if (isNamed && noteSorted(s, lease, pass, id, fields[3])) return true;
  if (lane !== "" && isLate(s, fields)) {
    noteLate(s, lease, pass, id, fields[9], lane);
    return true;
  }
  if (pays && goes) pay(s, lease, cost);
  lease.short = !goes;
  return lease.short;
}

/**
 * Type-checks and records the lane of a job found in `pending`.
 *
 * @cold
 */
function noteForeign(s: Server, base: Bytes, pass: Pass, group: Bytes): void {
  readLanes(s, base, [group], 1);
  if (pass.foreign.length === 0) pass.foreign = [];
  pass.foreign[pass.foreign.length] = group;
}

/**
 * Increments the active counts for lane jobs claimed from `pending`.
 *
 * @cold
 */
function occupyForeign(s: Server, base: Bytes, groups: Bytes[]): void {
  for (const group of groups) occupyLane(s, base, group);
}

/** Leases the removed IDs and fills in their tokens in the reply, starting at `from`. */
function leaseAll(s: Server, claim: Claim, pass: Pass, lane: Bytes, from: number): void {
  const call = s.call;
  const jobs = claim.jobs;
  const ids = pass.ids;
  const rows = pass.rows;
  const tokens = pass.tokens;
  const worker = claim.worker;
  const stop = ids.length;
  const formers = claim.tokens > 0 ? recallTokens(s, claim.base, ids, tokens) : [];
  const started = claim.stamps && stop > 0 ? s.text(s.now()) : "";
  let at = from + 1;
  for (let i = 0; i < stop; i += 1) {
    const token = tokens[i];
    if (claim.prefetches) {
      call(
        "HSET",
        rows[i],
        "state",
        "active",
        "attempts",
        token,
        "owner",
        worker,
        "started_at",
        started,
        "reserved",
        token,
      );
    } else if (claim.stamps) {
      call("HSET", rows[i], "state", "active", "attempts", token, "owner", worker, "started_at", started);
    } else if (worker !== "") {
      call("HSET", rows[i], "state", "active", "attempts", token, "owner", worker);
    } else {
      if (pass.owners[i] !== false) call("HDEL", rows[i], "owner");
      call("HSET", rows[i], "state", "active", "attempts", token);
    }
    jobs[at] = token;
    at += 8;
  }
  if (pass.foreign.length > 0) occupyForeign(s, claim.base, pass.foreign);
  if (formers.length > 0) bookTokens(s, claim.base, ids, formers, jobs, from);
  writeLeases(s, claim.active, ids, claim.leaseMs);
  if (lane !== "" && stop > 0) call("HINCRBY", `${claim.base}gactive`, lane, stop);
}

/**
 * Reads a waiting job. `attempts` is `false` if it cannot be leased: its hash is missing or places it elsewhere, or its
 * payload would exceed the budget, which also sets `full`.
 */
function readWaiting(s: Server, claim: Claim, row: Bytes, lane: Bytes): (Bytes | false)[] {
  const fields = s.call(
    "HMGET",
    row,
    "state",
    "attempts",
    "payload",
    "name",
    "opts",
    "group",
    "stalled",
    "deferred",
    "owner",
    "due",
  );
  if (fields[0] !== "pending" || (lane !== "" && fields[5] !== lane)) {
    fields[1] = false;
  } else if (fields[1] !== false) {
    const bytes = fields[2] === false ? 0 : fields[2].length;
    if (claim.payload > 0 && claim.payload + bytes > PAYLOAD_MAX) {
      claim.full = true;
      fields[1] = false;
    } else {
      claim.payload += bytes;
    }
  }
  return fields;
}

/** Writes the reply entry for a first claim. The token is filled in when the job is leased. */
function answer(jobs: (Bytes | number)[], at: number, id: Bytes, fields: (Bytes | false)[]): void {
  jobs[at] = id;
  jobs[at + 1] = 0;
  jobs[at + 2] = fields[2] === false ? "" : fields[2];
  jobs[at + 3] = fields[3] === false ? "" : fields[3];
  jobs[at + 4] = fields[4] === false ? "" : fields[4];
  jobs[at + 5] = fields[5] === false ? "" : fields[5];
  jobs[at + 6] = "";
  jobs[at + 7] = "";
}

/**
 * Adds a previously claimed job's counters to its reply entry.
 *
 * @cold
 */
function answerCounters(claim: Claim, at: number, id: Bytes, stalled: Bytes | false, deferred: Bytes | false): void {
  if (stalled !== false) {
    claim.jobs[at + 6] = stalled;
    claim.stalled[claim.stalled.length] = id;
  }
  if (deferred !== false) claim.jobs[at + 7] = deferred;
}

/**
 * Fast path for `pending` when no job can be skipped. Returns how many IDs leave the set. It does not read the counters
 * of never-claimed jobs, or an owner that will be overwritten.
 */
function readFlat(s: Server, claim: Claim, pass: Pass, waiting: Bytes[]): number {
  const call = s.call;
  const prefix = `${claim.base}job:`;
  const ids = pass.ids;
  const rows = pass.rows;
  const tokens = pass.tokens;
  const jobs = claim.jobs;
  const isOwned = claim.worker !== "";
  const stop = waiting.length;
  let bytes = claim.payload;
  let at = jobs.length;
  let next = 0;
  // Consecutive jobs usually have the same attempt count.
  let known = "0";
  let token = 1;
  for (let i = 0; i < stop; i += 1) {
    const id = waiting[i];
    const row = `${prefix}${id}`;
    const fields = isOwned
      ? call("HMGET", row, "state", "attempts", "payload", "name", "opts", "group")
      : call("HMGET", row, "state", "attempts", "payload", "name", "opts", "group", "owner");
    const attempts = fields[1];
    if (fields[0] === "pending" && attempts !== false) {
      const size = fields[2] === false ? 0 : fields[2].length;
      if (bytes > 0 && bytes + size > PAYLOAD_MAX) {
        claim.full = true;
        claim.payload = bytes;
        return i;
      }
      bytes += size;
      if (attempts !== known) {
        // Parse now: a non-numeric `attempts` must abort before IDs leave the set.
        token = s.num(attempts) + 1;
        known = attempts;
      }
      ids[next] = id;
      rows[next] = row;
      tokens[next] = token;
      answer(jobs, at, id, fields);
      if (attempts !== "0") {
        const counters = call("HMGET", row, "stalled", "deferred");
        answerCounters(claim, at, id, counters[0], counters[1]);
      }
      const group = fields[5];
      if (group !== false) noteForeign(s, claim.base, pass, group);
      if (!isOwned) pass.owners[next] = fields[6];
      at += 8;
      next += 1;
    }
  }
  claim.payload = bytes;
  return stop;
}

/**
 * Slow path: reads jobs until the claim is full or a job blocks its lane. Returns how many IDs leave the set. With
 * `mayStand`, every job is checked, not just those that are not yet due.
 */
function readChoosing(s: Server, lease: Claim, pass: Pass, waiting: Bytes[], lane: Bytes, mayStand: boolean): number {
  const prefix = `${lease.base}job:`;
  const ids = pass.ids;
  const stop = waiting.length;
  let looked = 0;
  while (
    looked < stop &&
    !lease.full &&
    !lease.held &&
    !lease.short &&
    lease.sorted + pass.sorted.length < SORT_MAX &&
    lease.overdue + pass.overdue.length < OVERDUE_MAX
  ) {
    const row = prefix + waiting[looked];
    const fields = readWaiting(s, lease, row, lane);
    const attempts = fields[1];
    const looks = mayStand || (lane !== "" && fields[9] !== false);
    if (attempts !== false && looks && setAside(s, lease, pass, waiting[looked], fields, lane)) {
      // This pass skips the job.
    } else if (attempts !== false) {
      // Parse before the ID leaves the set, as in the fast path.
      const at = ids.length;
      pass.tokens[at] = s.num(attempts) + 1;
      ids[at] = waiting[looked];
      pass.rows[at] = row;
      pass.owners[at] = fields[8];
      if (lane === "" && fields[5] !== false) noteForeign(s, lease.base, pass, fields[5]);
      const place = lease.jobs.length;
      answer(lease.jobs, place, waiting[looked], fields);
      if (fields[6] !== false || fields[7] !== false)
        answerCounters(lease, place, waiting[looked], fields[6], fields[7]);
    }
    if (!lease.full && !lease.short) looked += 1;
  }
  return looked;
}

/**
 * Reads jobs to prefetch and returns how many leave the set. It stops at a job that a later add could overtake
 * (priority) or replace (deduplication), and at one that was claimed before, which may have crashed its worker.
 *
 * @cold
 */
function readAhead(s: Server, claim: Claim, pass: Pass, waiting: Bytes[]): number {
  const call = s.call;
  const prefix = `${claim.base}job:`;
  const jobs = claim.jobs;
  const from = jobs.length;
  const stop = waiting.length;
  for (let i = 0; i < stop; i += 1) {
    const id = waiting[i];
    const row = `${prefix}${id}`;
    const fields = call("HMGET", row, "state", "attempts", "payload", "name", "opts", "group", "priority", "dedup");
    const isFresh = fields[0] === "pending" && fields[1] === "0";
    const isPlain = fields[5] === false && fields[6] === false && (fields[7] === false || fields[7] === "");
    const bytes = claim.payload + (fields[2] === false ? 0 : fields[2].length);
    if (!isFresh || !isPlain || bytes > PAYLOAD_MAX) {
      claim.short = true;
      return i;
    }
    claim.payload = bytes;
    pass.ids[i] = id;
    pass.rows[i] = row;
    pass.tokens[i] = 1;
    answer(jobs, from + i * 8, id, fields);
  }
  return stop;
}

/** Reads a pass's job hashes and returns how many IDs to remove from the set. */
function readPass(s: Server, claim: Claim, pass: Pass, waiting: Bytes[], lane: Bytes): number {
  if (claim.prefetches) return readAhead(s, claim, pass, waiting);
  const mayStand = claim.timed > 0 || isPaying(claim) || (lane === "" && claim.gate.named);
  if (lane === "" && !mayStand) return readFlat(s, claim, pass, waiting);
  return readChoosing(s, claim, pass, waiting, lane, mayStand);
}

/** Emits claim events before the jobs leave their set. Their reply entries start at `from`. */
function emitActive(s: Server, lease: Claim, pass: Pass, from: number): void {
  const worker = eventField(s, "worker", lease.worker);
  const stop = pass.ids.length;
  for (let i = 0; i < stop; i += 1) {
    const stored = s.call("HGET", pass.rows[i], "alias");
    const alias = stored === false ? "" : stored;
    const name = lease.jobs[from + i * 8 + 3] as Bytes;
    const group = lease.jobs[from + i * 8 + 5] as Bytes;
    if (lease.audience > LIVE_ONLY && group === "" && alias === "") {
      publishEvent(s, lease.base, "active", pass.ids[i], `${eventField(s, "name", name)}${worker}`);
    } else {
      const more = ["name", name, "lane", group, "worker", lease.worker, "alias", alias];
      emitEvent(s, lease.base, "active", pass.ids[i], more);
    }
  }
}

/**
 * Claims up to `want` jobs from one sorted set: `pending` (`lane` empty) or a lane. Returns how many; fewer than `want`
 * means that the set is empty or that the claim is `full`.
 */
export function claimFrom(s: Server, claim: Claim, key: Bytes, lane: Bytes, want: number): number {
  const call = s.call;
  let taken = 0;
  while (taken < want && !claim.full && !claim.held && !claim.short) {
    const room = Math.min(want - taken, PASS_MAX, LOOKS_MAX - claim.looks);
    if (room <= 0) {
      claim.full = true;
      return taken;
    }
    const waiting = call("ZRANGE", key, 0, room - 1);
    const stop = waiting.length;
    if (stop === 0) return taken;
    const none: never[] = [];
    const pass: Pass = {
      ids: [],
      rows: [],
      tokens: [],
      owners: [],
      foreign: none,
      late: none,
      dues: none,
      sorted: none,
      lanes: none,
      scores: none,
      begun: none,
      overdue: none,
    };
    const from = claim.jobs.length;
    const looked = readPass(s, claim, pass, waiting, lane);
    if (looked > 0) {
      if (claim.audience > 0) emitActive(s, claim, pass, from);
      call("ZREMRANGEBYRANK", key, 0, looked - 1);
      leaseAll(s, claim, pass, lane, from);
      if (pass.ids.length < looked || pass.begun.length > 0) placeAside(s, claim, pass, lane);
    }
    taken += pass.ids.length;
    claim.taken += pass.ids.length;
    claim.looks += looked;
    if (stop < room) return taken;
    // Only a job with a score above 0 can be yielding.
    if (call("ZCOUNT", key, "(0", "+inf") > 0) takeTurns(s, claim.base, lane, pass.tokens);
  }
  return taken;
}

/** Formats claimed jobs as (id, payload, token). */
export function plainJobs(claim: Claim): (Bytes | number)[][] {
  const out: (Bytes | number)[][] = [];
  const jobs = claim.jobs;
  const stop = jobs.length;
  for (let i = 0; i < stop; i += 8) out[out.length] = [jobs[i], jobs[i + 2], jobs[i + 1]];
  return out;
}
