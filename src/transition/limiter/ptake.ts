/**
 * `PTAKE`: takes a permit of a named limiter, unless others come first.
 *
 * Callers that wait in place come first, in order. Then come the jobs that were offered a permit, and last a new job,
 * which gets one only if that leaves enough for every job that waits, or if its lane is next anyway. Only
 * started work gets a permit beyond a newcomer's allowance (store/limits/newcomers.ts).
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { numberIn } from "../bound.ts";
import { checkPtake } from "../check/limiter/ptake.generated.ts";
import { withoutDeferredKey } from "../logic/limiter/deferred-key.ts";
import {
  addDemand,
  addOffers,
  countOffers,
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
import { affordable, chargeWindows, refreshWindows, windowsAllow } from "../logic/limiter/windows.ts";
import { PTAKE_ARG, PTAKE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  addNewcomer,
  allowanceOf,
  isNewcomer,
  type Newcomers,
  passNewcomers,
  readNewcomers,
  saveNewcomers,
} from "../store/limits/newcomers.ts";
import {
  allowLimiterWrites,
  clearWaiterCost,
  countRefused,
  countWaitedLanes,
  dropExpiredPermits,
  findPlaceInLine,
  joinLine,
  type Limiter,
  leasePermit,
  leaveLine,
  limiterOf,
  writeLead,
  writeRefused,
  writeWaiterCost,
} from "../store/limits/permits.ts";
import { RATE_MAX } from "../store/limits/rate-arithmetic.ts";
import { entryOf, saveWaitingQueue, type WaitingQueue } from "../store/limits/waiting-queues.ts";

/** How long a waiting caller keeps its place after its deadline, which covers the latency of its last call. */
const WAIT_SLACK_MS = 250;

/** The most callers that wait in place. */
const WAITING_MAX = 10000;

/** Bounds of the delay of a refused job. It applies only until the job has joined its line. */
const DELAY_MS_MIN = 1000;
const DELAY_MS_MAX = 900000;

/** The only job of a lane takes a permit ahead of the lines only if this many are left. */
const SPARE_PERMITS = 3;

/** Such jobs alternate with those of the lines, which would otherwise starve. They may be this many turns ahead. */
const LEAD_MAX = 3;

/** Adds the jobs that come before a new one of the queue `own`. */
function addWaitingJobs(supply: PermitSupply, own: WaitingQueue, demand: Demand): void {
  for (const queue of supply.queues.live) {
    addOffers(demand, queue);
    // A queue whose jobs cannot start, because it is paused for example, must not hold back the others.
    if (queue.isReady || queue.position === own.position)
      addDemand(demand, Math.min(queue.waitingJobs, RATE_MAX), queue.nextCost);
  }
}

/** Returns what must be free for a new job to pass the lines. */
function demandToPass(supply: PermitSupply, own: WaitingQueue, cost: number): Demand {
  const units = cost + supply.waiters * supply.waiterCost + SPARE_PERMITS * own.nextCost;
  return { calls: 1 + supply.waiters + SPARE_PERMITS, units };
}

/** Whether a permit for this lane leaves every newcomer's allowance intact. The offers have a claim to it too. */
function isWithinAllowance(newcomers: Newcomers, lane: Bytes, rank: Bytes, offers: number): boolean {
  return rank === "started" || isNewcomer(newcomers, lane) || allowanceOf(newcomers) > (rank === "new" ? offers : 0);
}

/** Counts a refused job as waiting, so that no new job overtakes it on its way to the line. */
function noteRefusal(s: Server, supply: PermitSupply, own: WaitingQueue, cost: number, hadOffer: boolean): void {
  if (own.waitingJobs === 0) {
    joinTurns(supply, own);
    own.nextCost = cost;
    own.liveUntil = Math.max(own.liveUntil, s.now() + LAPSE_MS);
  }
  own.waitingJobs += 1;
  // Started work has taken the permit that was offered to this job. Its queue must not lose a turn for that.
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
  const waitMs = Math.max(s.num(args[PTAKE_ARG.waitMs]), args[PTAKE_ARG.patience] === "patient" ? knownMs : 0);
  if (waitMs === 0 || knownMs > waitMs || (place < 0 && supply.waiters >= WAITING_MAX)) return false;
  const cost = s.num(args[PTAKE_ARG.cost]);
  if (place < 0) joinLine(s, limiter, args[PTAKE_ARG.permit], waitMs + WAIT_SLACK_MS);
  if (cost > (supply.waiters === 0 ? 1 : supply.waiterCost)) writeWaiterCost(s, limiter, cost, waitMs);
  return true;
}

/** Returns the demand of a call, with all that comes before it. `place` is its place among those that wait in place. */
function demandOf(supply: PermitSupply, own: WaitingQueue, cost: number, place: number, isNew: boolean): Demand {
  const demand: Demand = { calls: 1, units: cost };
  addDemand(demand, place < 0 ? supply.waiters : place, supply.waiterCost);
  if (isNew) addWaitingJobs(supply, own, demand);
  return demand;
}

/** Expects a refused job back soon if a rate limit or another newcomer kept it from passing the lines. */
function noteFirstOfLane(
  s: Server,
  key: Bytes,
  supply: PermitSupply,
  newcomers: Newcomers,
  lane: Bytes,
  toPass: Demand,
): void {
  if (newcomers.expected.length === 0 && windowsAllow(supply.windows, toPass.units - 1)) return;
  // Enough for the turns that come before its own, and for the permits that are left.
  addNewcomer(s, newcomers, lane, Math.max(2 * countWaitedLanes(s, key) - 1, SPARE_PERMITS));
}

function dropOutdated(s: Server, limiter: Limiter, supply: PermitSupply): void {
  allowLimiterWrites(s, limiter);
  dropExpiredPermits(s, limiter);
  if (supply.waiters === 0 && supply.waiterCost > 1) clearWaiterCost(s, limiter);
}

function grant(s: Server, limiter: Limiter, supply: PermitSupply, args: Bytes[], cost: number): void {
  chargeWindows(s, limiter, supply.charges, supply.windows, cost);
  if (args[PTAKE_ARG.concurrency] !== "0")
    leasePermit(s, limiter, args[PTAKE_ARG.permit], s.num(args[PTAKE_ARG.leaseMs]));
}

/**
 * Keys: permits, waiting, usage, lanes. Arguments: permit, queue, lane, rank, offer, cost, concurrency,
 * lease, wait, patience, rate limits.
 */
export function ptake(s: Server, given: Bytes[], args: Bytes[]): TransitionReply {
  const keys = withoutDeferredKey(given);
  const rejection = checkPtake(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const supply = readSupply(s, limiter, s.num(args[PTAKE_ARG.concurrency]), args, PTAKE_ARG.rest);
  const cost = affordable(supply.windows, s.num(args[PTAKE_ARG.cost]));
  const own = entryOf(s, supply.queues, args[PTAKE_ARG.queue]);
  const lane = `${args[PTAKE_ARG.queue]}\0${args[PTAKE_ARG.lane]}`;
  let refused = countRefused(s, keys[PTAKE_KEY.lanes], lane);
  const newcomers = readNewcomers(s, limiter, supply.storedNewcomers);
  const rank = args[PTAKE_ARG.rank];
  const usesOffer = args[PTAKE_ARG.offer] === "1";
  dropOutdated(s, limiter, supply);
  const place = findPlaceInLine(s, limiter, args[PTAKE_ARG.permit]);

  const demand = demandOf(supply, own, cost, place, rank === "new");
  const offers = countOffers(supply);
  const isFirstOfLane = rank === "new" && refused === 0;
  const isCovered = covers(supply, demand);
  const toPass = demandToPass(supply, own, cost);
  const isLineLong = demand.calls > 1 + SPARE_PERMITS;
  const lead = numberIn(s, supply.storedLead, LEAD_MAX, 0);
  // Suppose that one tenant's backlog is in the line, and many permits are free. Another tenant's only job would be
  // next anyway, but many permits would go out while it joined the line and came back. So it may pass the line.
  const passes = !isCovered && isFirstOfLane && isLineLong && lead < LEAD_MAX && covers(supply, toPass);
  const isGranted = (isCovered || passes) && isWithinAllowance(newcomers, lane, rank, offers);
  const knownMs = knownWaitMs(s, supply, demand);
  const waits = !isGranted && waitInPlace(s, limiter, supply, args, place, knownMs);
  // A caller without a queue is not a job, and will join no line.
  const isRefused = !isGranted && !waits && args[PTAKE_ARG.queue] !== "";

  if (!waits && place >= 0) leaveLine(s, limiter, args[PTAKE_ARG.permit]);
  if (usesOffer) {
    endOffers(own, 1, cost);
    refused = Math.max(0, refused - 1);
    if (lead > 0) writeLead(s, limiter, lead - 1);
  }
  if (isGranted) {
    grant(s, limiter, supply, args, cost);
    if (passes) writeLead(s, limiter, lead + 1);
    if (rank !== "started") passNewcomers(newcomers, lane, s.now() + LAPSE_MS);
  } else refreshWindows(s, limiter, supply.charges, supply.windows);
  if (isRefused) {
    if (isFirstOfLane) noteFirstOfLane(s, keys[PTAKE_KEY.lanes], supply, newcomers, lane, toPass);
    noteRefusal(s, supply, own, cost, usesOffer);
    refused += 1;
  }
  if (usesOffer || isRefused) {
    writeRefused(s, keys[PTAKE_KEY.lanes], lane, refused);
    saveWaitingQueue(s, limiter, supply.queues, own);
  }
  saveNewcomers(s, limiter, newcomers);
  if (isGranted) return ["granted", s.now()];
  return waits ? ["wait", knownMs] : ["later", Math.max(DELAY_MS_MIN, Math.min(knownMs, DELAY_MS_MAX))];
}
