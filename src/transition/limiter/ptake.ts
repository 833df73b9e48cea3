/**
 * `PTAKE`: takes a permit of a named limiter, unless others come first.
 *
 * Callers that wait in place come first, in order. Then come the jobs that were offered a permit, and last a new job,
 * which gets one only if that leaves enough for every job that waits, or if its lane is next anyway.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPtake } from "../check/limiter/ptake.generated.ts";
import {
  addDemand,
  addOffers,
  covers,
  type Demand,
  endOffers,
  joinTurns,
  knownWaitMs,
  LAPSE_MS,
  type PermitSupply,
  readSupply,
} from "../logic/limiter/supply.ts";
import { affordable, chargeWindows } from "../logic/limiter/windows.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  allowLimiterWrites,
  clearWaiterCost,
  dropExpiredPermits,
  findPlaceInLine,
  hasLaneWaited,
  joinLine,
  type Limiter,
  leasePermit,
  leaveLine,
  limiterOf,
  noteLaneWaited,
  writeWaiterCost,
} from "../store/limits/permits.ts";
import { RATE_MAX } from "../store/limits/rate-arithmetic.ts";
import { entryOf, saveWaitingQueue, type WaitingQueue } from "../store/limits/waiting-queues.ts";

/** The position of `permits:lanes` in the keys. */
const LANES = 4;

/** Positions in the arguments. */
const PERMIT = 0;
const QUEUE = 1;
const LANE = 2;
const RANK = 3;
const OFFER = 4;
const COST = 5;
const CONCURRENCY = 6;
const LEASE_MS = 7;
const WAIT_MS = 8;
const PATIENCE = 9;
const RATES = 10;

/** How long a waiting caller keeps its place after its deadline, which covers the latency of its last call. */
const WAIT_SLACK_MS = 250;

/** The most callers that wait in place. */
const WAITING_MAX = 10000;

/** Bounds of the delay of a refused job. It applies only until the job has joined its line. */
const DELAY_MS_MIN = 1000;
const DELAY_MS_MAX = 900000;

/** The first job of a lane takes a permit ahead of other lanes only if this many are left for them. */
const SPARE_PERMITS = 8;

/** Adds the jobs that come before a new one of the queue `own`. */
function addWaitingJobs(supply: PermitSupply, own: WaitingQueue, isLaneNew: boolean, demand: Demand): void {
  // While a long line is being served, hundreds of permits would go out before this job had joined it and come back.
  const isNext = isLaneNew && own.offers > 0;
  for (const queue of supply.queues.live) {
    const waiting = queue.isReady || queue.position === own.position ? queue.waitingJobs : 0;
    addOffers(demand, queue);
    addDemand(demand, Math.min(waiting, isNext ? SPARE_PERMITS : RATE_MAX), queue.nextCost);
  }
}

/** Counts a refused job as waiting, so that no new job overtakes it on its way to the line. */
function noteRefusal(s: Server, supply: PermitSupply, own: WaitingQueue, cost: number): void {
  if (own.waitingJobs === 0) {
    joinTurns(supply, own);
    own.nextCost = cost;
    own.liveUntil = Math.max(own.liveUntil, s.now() + LAPSE_MS);
  }
  own.waitingJobs += 1;
}

/** Lets a caller wait in place if it can wait long enough, and returns whether it does. */
function waitInPlace(
  s: Server,
  limiter: Limiter,
  supply: PermitSupply,
  args: Bytes[],
  place: number,
  knownMs: number,
): boolean {
  const waitMs = Math.max(s.num(args[WAIT_MS]), args[PATIENCE] === "patient" ? knownMs : 0);
  if (waitMs === 0 || knownMs > waitMs || (place < 0 && supply.waiters >= WAITING_MAX)) return false;
  const cost = s.num(args[COST]);
  if (place < 0) joinLine(s, limiter, args[PERMIT], waitMs + WAIT_SLACK_MS);
  if (cost > (supply.waiters === 0 ? 1 : supply.waiterCost)) writeWaiterCost(s, limiter, cost, waitMs);
  return true;
}

/**
 * Keys: permits, waiting, deferred, usage, lanes. Arguments: permit, queue, lane, rank, offer, cost, concurrency,
 * lease, wait, patience, rate limits.
 */
export function ptake(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPtake(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const permit = args[PERMIT];
  const concurrency = s.num(args[CONCURRENCY]);
  const supply = readSupply(s, limiter, concurrency, args, RATES);
  const cost = affordable(supply.windows, s.num(args[COST]));
  const own = entryOf(s, supply.queues, args[QUEUE]);
  const lane = `${args[QUEUE]}\0${args[LANE]}`;
  const isLaneNew = !hasLaneWaited(s, keys[LANES], lane);
  allowLimiterWrites(s, limiter);
  dropExpiredPermits(s, limiter);
  if (supply.waiters === 0 && supply.waiterCost > 1) clearWaiterCost(s, limiter);
  const place = findPlaceInLine(s, limiter, permit);
  const demand: Demand = { calls: 1, units: cost };
  addDemand(demand, place < 0 ? supply.waiters : place, supply.waiterCost);
  if (args[RANK] === "new") addWaitingJobs(supply, own, isLaneNew, demand);
  if (args[OFFER] === "1" && own.offers > 0) {
    endOffers(own, 1, cost);
    saveWaitingQueue(s, limiter, supply.queues, own);
  }
  const isGranted = covers(supply, demand);
  if (args[QUEUE] !== "" && (own.waitingJobs > 0 || !isGranted)) noteLaneWaited(s, keys[LANES], lane);
  if (isGranted) {
    if (place >= 0) leaveLine(s, limiter, permit);
    chargeWindows(s, limiter, supply.windows, cost);
    if (concurrency > 0) leasePermit(s, limiter, permit, s.num(args[LEASE_MS]));
    return ["granted", s.now()];
  }

  const knownMs = knownWaitMs(s, supply, demand);
  if (waitInPlace(s, limiter, supply, args, place, knownMs)) return ["wait", knownMs];
  if (place >= 0) leaveLine(s, limiter, permit);
  if (args[QUEUE] !== "") {
    noteRefusal(s, supply, own, cost);
    saveWaitingQueue(s, limiter, supply.queues, own);
  }
  return ["later", Math.max(DELAY_MS_MIN, Math.min(knownMs, DELAY_MS_MAX))];
}
