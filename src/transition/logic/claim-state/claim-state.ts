/**
 * The working state of one claim, which the claim loop shares with the features.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { layout } from "../../layout.ts";
import type { Rate } from "../../store/limits/rate-arithmetic.ts";
import type { Features } from "./features.generated.ts";

/** Maximum IDs examined, and so claimed, per call. */
export const SCANS_MAX = 1000;

/** Maximum payload bytes per reply, unless a single job is larger. */
export const PAYLOAD_MAX = 1048576;

/** A job's entry in {@link Claim.jobs}. */
export const CLAIMED = layout(["id", "token", "payload", "name", "options", "lane", "stalled", "deferred"]);
export const CLAIMED_WIDTH = CLAIMED.all.length;

export interface Claim {
  readonly base: Bytes;

  /** Written to `owner`. If empty, the claimed jobs have no owner. */
  readonly worker: Bytes;
  readonly leaseMs: number;
  readonly features: Features;
  /** The claimed jobs, in the form of `TURN`'s reply. */
  readonly jobs: (Bytes | number)[];
  /** The first IDs of `pending`, one more than the claim can take, if the caller has read them. Used once. */
  head: Bytes[] | false;
  scans: number;
  payloadBytes: number;
  /** Whether the set that was last served may have more members. */
  hasMore: boolean;
  /** Why the claim stopped early; `RUNNING` otherwise. */
  stop: number;
  /** Whether further claims are prefetched, and so reserved. */
  isPrefetch: boolean;
  /** Whether the worker may report the prefetched jobs late, so that none may be one that something waits for. */
  isLongWindow: boolean;
  /** Whether claims write `started_at`, which turns on the job's history. */
  recordsStart: boolean;
  /** Whether the claim leaves work or a timer that another worker must wake for. */
  needsWorker: boolean;
  /** Whether its worker deregisters. */
  isLeaving: boolean;
  /** The fewest jobs in one turn of a lane, for a worker that batches by lane; otherwise 0. */
  laneBatch: number;
  /** Whether the worker's names must be looked up, for lanes and rate limits to pass over the jobs of other names. */
  needsRouting: boolean;
  /** Set while the name of the next job that is read decides whether its lane is skipped (claim/routing.ts). */
  routing: Routing | false;
  /** Whether the lane being served is known to be ordered. */
  isLaneOrdered: boolean;
  /** The rate limits of the queue and of the lane being served. */
  queueRate: Rate | false;
  laneRate: Rate | false;
  /** Rare results; created by {@link effectsOf}. */
  effects: Effects | false;
}

export const RUNNING = 0;

/** The call's budget ran out with work remaining. */
export const BUDGET_SPENT = 1;

/** The next job stays where it is: it costs more than a rate limit has left, or cannot be prefetched. */
export const JOB_BLOCKED = 2;

/** An ordered lane's head moved to the schedule and blocks the lane. Other lanes can still be served. */
export const LANE_HELD = 3;

/** The next job of the lane is for other workers, and nothing was claimed from it. */
export const LANE_SKIPPED = 4;

/** One operation's cache of the worker registry. */
export interface Routing {
  readonly base: Bytes;
  /** The calling worker's entry. */
  readonly own: Bytes;
  /** The name that was last found in it. Consecutive jobs often have the same. */
  lastOwnName: Bytes | false;
  /** Read when the worker first meets a name that it does not handle. */
  peers: Peers | false;
}

/** The live, unpaused workers of a queue. */
export interface Peers {
  /** The entry of each, or an empty string for one that handles all names. */
  readonly listed: Bytes[];
  /** Whether a live worker handles a name, by its quoted form. */
  readonly handled: Record<Bytes, boolean>;
}

/** What a claim did besides leasing jobs. */
export interface Effects {
  /** Whether the caller fails doomed jobs itself, so that the claim must not expire them. */
  takesDoomed: boolean;
  /** IDs moved to the schedule. */
  readonly scheduled: Bytes[];
  /** The numbers of jobs routed to name lanes, and of jobs that expired. */
  routed: number;
  expired: number;
  /** The claimed jobs that have stalled before. */
  readonly stalled: Bytes[];
  /** The cooldowns that started: lanes, or an empty name for the queue. */
  readonly cooldowns: Bytes[];
  /** ID, deadline and remaining ms of each claimed job that had a TTL. */
  readonly deadlines: (Bytes | number)[];
  /** The registry entry with the worker's job names, once a rate limit has needed it; otherwise empty. */
  workerNames: Bytes;
}

export function startClaim(base: Bytes, features: Features, worker: Bytes, leaseMs: number): Claim {
  return {
    base,

    worker,
    leaseMs,
    features,
    jobs: [],
    head: false,
    scans: 0,
    payloadBytes: 0,
    hasMore: true,
    stop: RUNNING,
    isPrefetch: false,
    isLongWindow: false,
    recordsStart: false,
    needsWorker: false,
    isLeaving: false,
    laneBatch: 0,
    needsRouting: true,
    routing: false,
    isLaneOrdered: false,
    queueRate: false,
    laneRate: false,
    effects: false,
  };
}

/** @cold */
export function effectsOf(claim: Claim): Effects {
  if (claim.effects !== false) return claim.effects;
  const effects: Effects = {
    takesDoomed: false,
    scheduled: [],
    routed: 0,
    expired: 0,
    stalled: [],
    cooldowns: [],
    deadlines: [],
    workerNames: "",
  };
  claim.effects = effects;
  return effects;
}
