/**
 * `POFFER`: reserves a queue's share of a named limiter's free permits.
 *
 * Each queue asks for itself, because its jobs may be on another cluster node. It gets a permit only if that leaves
 * enough for the queues whose turns come first. Once a newcomer's allowance is used up, offers go only to newcomers.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import { checkPoffer } from "../check/limiter/poffer.generated.ts";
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
} from "../logic/limiter/supply.ts";
import { affordable, refreshWindows, slackMs } from "../logic/limiter/windows.ts";
import { POFFER_ARG, POFFER_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { allowanceOf, type Newcomers, readNewcomers, saveNewcomers } from "../store/limits/newcomers.ts";
import {
  countWaitedLanes,
  forgetRefused,
  forgetWaitedLanes,
  limiterOf,
  reportLimits,
} from "../store/limits/permits.ts";
import { entryOf, saveWaitingQueue, type WaitingQueue } from "../store/limits/waiting-queues.ts";

/** The most offers that one queue holds, and the most turns that it can save up while it is slower than the others. */
const OFFERS_MAX = 64;

/** How long a newcomer may take to join its line, and how long at most the limiter keeps free permits for it. */
const JOIN_MS = 500;
const HOLD_MS_MAX = 500;

/** What one permit adds to a queue's turn. The gaps let a queue join right behind the last one. */
const TURN_STEP = 1024;

/** A queue that waits for a release asks again after this fraction of the time since its last offer. */
const POLLS_PER_WAIT = 8;
const POLL_MS_MIN = 3;

/**
 * Returns the lowest turn that counts. A queue whose workers are slow falls behind in turns. Without this floor, it
 * could later take every permit until it had caught up.
 */
function lowestTurn(supply: PermitSupply): number {
  let lowest = 0;
  for (const queue of supply.queues.live) lowest = Math.max(lowest, queue.turn - OFFERS_MAX * TURN_STEP);
  return lowest;
}

function countWaiting(supply: PermitSupply, own: WaitingQueue): number {
  let waiting = own.waitingJobs;
  for (const queue of supply.queues.live) if (queue.position !== own.position) waiting += queue.waitingJobs;
  return waiting;
}

/** Returns the demand of the queue's next job, with all that comes before it. */
function demandOfNext(supply: PermitSupply, own: WaitingQueue, lowest: number): Demand {
  const demand: Demand = { calls: 0, units: 0 };
  addDemand(demand, supply.waiters, supply.waiterCost);
  addOffers(demand, own);
  addDemand(demand, 1, own.nextCost);
  for (const queue of supply.queues.live) {
    if (queue.position !== own.position) {
      const lead = Math.max(0, own.turn - Math.max(queue.turn, lowest));
      const turns = queue.isReady ? Math.min(queue.waitingJobs, Math.ceil(lead / TURN_STEP)) : 0;
      addOffers(demand, queue);
      addDemand(demand, turns, queue.nextCost);
    }
  }
  return demand;
}

/** Reserves up to `allowed` permits for a queue while it is their turn, and returns how many. */
function reserve(s: Server, supply: PermitSupply, own: WaitingQueue, lowest: number, allowed: number): number {
  const most = Math.min(own.waitingJobs, OFFERS_MAX - own.offers, allowed);
  let count = 0;
  while (count < most && covers(supply, demandOfNext(supply, own, lowest))) {
    // Later offers do not postpone the lapse, or one that nobody takes would last as long as the queue is busy.
    if (own.offers === 0) own.offersUntil = s.now() + LAPSE_MS;
    own.offeredAt = s.now();
    own.offers += 1;
    own.offeredUnits += own.nextCost;
    own.waitingJobs -= 1;
    own.turn += TURN_STEP;
    count += 1;
  }
  return count;
}

/** Returns the ms after which the queue may get its next permit. */
function nextPollMs(s: Server, supply: PermitSupply, own: WaitingQueue, lowest: number): number {
  const demand = demandOfNext(supply, own, lowest);
  // Offers reserve the cost of the first job for each. Cheaper jobs leave units over, which the next can use.
  const mayBeSpare = Math.max(0, own.offeredUnits - own.offers);
  demand.units -= mayBeSpare;
  const knownMs = knownWaitMs(s, supply, demand);
  const isKnown = mayBeSpare === 0 && own.isReady && own.offers < OFFERS_MAX && demand.calls <= supply.freePermits;
  const guessMs = isKnown ? 0 : Math.floor(Math.max(0, s.now() - own.offeredAt) / POLLS_PER_WAIT);
  return Math.max(POLL_MS_MIN, knownMs, guessMs);
}

/**
 * Returns the `member` of a queue's first newcomer, or an empty string. If the queue's line had no job to release, it
 * forgets those that should be there by now: they were removed, or their lanes are paused.
 */
function firstNewcomer(s: Server, key: Bytes, newcomers: Newcomers, own: WaitingQueue, foundNoJob: boolean): Bytes {
  let first: Bytes = "";
  for (const newcomer of newcomers.expected) {
    if (newcomer.member.indexOf(`${own.queueName}\0`) === 0) {
      if (foundNoJob && newcomer.refusedAt + JOIN_MS <= s.now()) {
        newcomer.expectedUntil = 0;
        forgetRefused(s, key, newcomer.member);
      }
      if (!foundNoJob && first === "") first = newcomer.member;
    }
  }
  return first;
}

/** Joins the concurrency and the rate limits with spaces. */
function joinLimits(args: Bytes[]): Bytes {
  let limits = args[POFFER_ARG.concurrency];
  const stop = args.length;
  for (let at = POFFER_ARG.rest; at < stop; at += 1) limits = `${limits} ${args[at]}`;
  return limits;
}

/**
 * Keys: permits, waiting, usage, lanes. Arguments: queue, waiting, cost, unused, concurrency, poll, rate
 * limits.
 */
export function poffer(s: Server, given: Bytes[], args: Bytes[]): TransitionReply {
  const keys = withoutDeferredKey(given);
  const rejection = checkPoffer(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const supply = readSupply(s, limiter, s.num(args[POFFER_ARG.concurrency]), args, POFFER_ARG.rest);
  const newcomers = readNewcomers(s, limiter, supply.storedNewcomers);
  const waitedLanes = countWaitedLanes(s, keys[POFFER_KEY.lanes]);
  const own = entryOf(s, supply.queues, args[POFFER_ARG.queue]);
  own.waitingJobs = s.num(args[POFFER_ARG.waiting]);
  endOffers(own, s.num(args[POFFER_ARG.unused]), own.nextCost);
  if (args[POFFER_ARG.cost] === "0") own.isReady = false;
  else {
    joinTurns(supply, own);
    own.nextCost = affordable(supply.windows, s.num(args[POFFER_ARG.cost]));
    own.turn = Math.max(own.turn, lowestTurn(supply));
  }
  const allowed = allowanceOf(newcomers) - countOffers(supply);
  // While the limiter waits for newcomers, no turn counts, because the other queues cannot use theirs.
  const lowest = allowed > 0 ? lowestTurn(supply) : NUMBER_MAX;
  const foundNoJob = own.offers === 0 && (!own.isReady || args[POFFER_ARG.unused] !== "0");
  const first = firstNewcomer(s, keys[POFFER_KEY.lanes], newcomers, own, foundNoJob);
  let member: Bytes = "";
  // A permit is free, but the backlog has had all that may pass a newcomer. The permit is kept for that job, though
  // only briefly, so that the backlog can still use it if the job does not come.
  if (allowed <= 0 && covers(supply, demandOfNext(supply, own, lowest))) {
    const until = s.now() + slackMs(supply.windows, HOLD_MS_MAX);
    for (const newcomer of newcomers.expected) newcomer.expectedUntil = Math.min(newcomer.expectedUntil, until);
    if (own.offers === 0) member = first;
  }
  const count = own.isReady ? reserve(s, supply, own, lowest, member === "" ? allowed : 1) : 0;
  const ms = Math.min(s.num(args[POFFER_ARG.pollMs]), nextPollMs(s, supply, own, lowest));
  own.liveUntil = s.now() + ms + LAPSE_MS;
  saveWaitingQueue(s, limiter, supply.queues, own);
  saveNewcomers(s, limiter, newcomers);
  refreshWindows(s, limiter, supply.charges, supply.windows);
  const limits = joinLimits(args);
  if (own.waitingJobs > 0 && supply.storedLimits !== limits) reportLimits(s, limiter, limits);
  if (waitedLanes > 0 && countWaiting(supply, own) === 0) forgetWaitedLanes(s, keys[POFFER_KEY.lanes]);
  return [count, ms, member];
}
