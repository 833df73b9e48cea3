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
  restoreTurn,
} from "../logic/limiter/supply.ts";
import { affordable, chargeWindows } from "../logic/limiter/windows.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  allowLimiterWrites,
  clearWaiterCost,
  countRefused,
  dropExpiredPermits,
  findPlaceInLine,
  joinLine,
  type Limiter,
  leasePermit,
  leaveLine,
  limiterOf,
  writeRefused,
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

/** The only job of a lane takes a permit ahead of its queue's line only if this many are left. */
const SPARE_PERMITS = 3;

/** Adds the jobs that come before a new one of the queue `own`. */
function addWaitingJobs(supply: PermitSupply, own: WaitingQueue, demand: Demand): void {
  for (const queue of supply.queues.live) {
    addOffers(demand, queue);
    if (queue.isReady || queue.position === own.position)
      addDemand(demand, Math.min(queue.waitingJobs, RATE_MAX), queue.nextCost);
  }
}

/**
 * Whether a new job whose lane has no waiting job may pass the line. Its lane would be next, but hundreds of permits
 * can go out before the job has joined the line and come back. Such jobs alternate with those of the line.
 */
function mayPass(supply: PermitSupply, own: WaitingQueue, cost: number): boolean {
  const demand: Demand = { calls: 1, units: cost };
  addDemand(demand, supply.waiters, supply.waiterCost);
  addDemand(demand, SPARE_PERMITS, own.nextCost);
  return own.waitingJobs + own.offers > SPARE_PERMITS && !own.wasPassed && covers(supply, demand);
}

/** Counts a refused job as waiting, so that no new job overtakes it on its way to the line. */
function noteRefusal(s: Server, supply: PermitSupply, own: WaitingQueue, cost: number, hadOffer: boolean): void {
  if (own.waitingJobs === 0) {
    joinTurns(supply, own);
    own.nextCost = cost;
    own.liveUntil = Math.max(own.liveUntil, s.now() + LAPSE_MS);
  }
  own.waitingJobs += 1;
  if (hadOffer) restoreTurn(supply, own);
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
  const refused = countRefused(s, keys[LANES], lane);
  const usesOffer = args[OFFER] === "1";
  allowLimiterWrites(s, limiter);
  dropExpiredPermits(s, limiter);
  if (supply.waiters === 0 && supply.waiterCost > 1) clearWaiterCost(s, limiter);
  const place = findPlaceInLine(s, limiter, permit);
  const demand: Demand = { calls: 1, units: cost };
  addDemand(demand, place < 0 ? supply.waiters : place, supply.waiterCost);
  if (args[RANK] === "new") addWaitingJobs(supply, own, demand);
  const isCovered = covers(supply, demand);
  const passes = !isCovered && args[RANK] === "new" && refused === 0 && mayPass(supply, own, cost);
  if (usesOffer) {
    endOffers(own, 1, cost);
    writeRefused(s, keys[LANES], lane, refused - 1);
  }
  if (usesOffer || passes) {
    own.wasPassed = passes;
    saveWaitingQueue(s, limiter, supply.queues, own);
  }
  if (isCovered || passes) {
    if (place >= 0) leaveLine(s, limiter, permit);
    chargeWindows(s, limiter, supply.windows, cost);
    if (concurrency > 0) leasePermit(s, limiter, permit, s.num(args[LEASE_MS]));
    return ["granted", s.now()];
  }

  const knownMs = knownWaitMs(s, supply, demand);
  if (waitInPlace(s, limiter, supply, args, place, knownMs)) return ["wait", knownMs];
  if (place >= 0) leaveLine(s, limiter, permit);
  if (args[QUEUE] !== "") {
    noteRefusal(s, supply, own, cost, usesOffer);
    writeRefused(s, keys[LANES], lane, countRefused(s, keys[LANES], lane) + 1);
    saveWaitingQueue(s, limiter, supply.queues, own);
  }
  return ["later", Math.max(DELAY_MS_MIN, Math.min(knownMs, DELAY_MS_MAX))];
}
