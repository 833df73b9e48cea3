/**
 * `POFFER`: reserves a queue's share of a named limiter's free permits.
 *
 * Each queue asks for itself, because its jobs may be on another cluster node. It gets a permit only if that leaves
 * enough for the queues whose turns come first.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPoffer } from "../check/limiter/poffer.generated.ts";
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
import { affordable } from "../logic/limiter/windows.ts";
import type { Server, TransitionReply } from "../server.ts";
import { forgetWaitedLanes, limiterOf, typeCheckWaitedLanes } from "../store/limits/permits.ts";
import { entryOf, saveWaitingQueue, type WaitingQueue } from "../store/limits/waiting-queues.ts";

/** The position of `permits:lanes` in the keys. */
const LANES = 4;

/** Positions in the arguments. */
const QUEUE = 0;
const WAITING = 1;
const COST = 2;
const UNUSED = 3;
const CONCURRENCY = 4;
const POLL_MS = 5;
const RATES = 6;

/** The most offers that one queue holds, and the most turns that it can save up while it is slower than the others. */
const OFFERS_MAX = 64;

/**
 * Jobs that are released together start in any order. So when a rate limit opens after a pause of `CLOSED_MS`, the
 * first jobs of each queue get a head start.
 */
const CLOSED_MS = 100;
const BACKLOG_MIN = 8;
const HEAD_START_JOBS = 2;
const HEAD_START_MS = 25;

/** What one permit adds to a queue's turn. The gaps let a queue join right behind the last one. */
const TURN_STEP = 1024;

/** A queue that waits for a release asks again after this fraction of the time since its last offer. */
const POLLS_PER_WAIT = 8;
const POLL_MS_MIN = 3;

/** Returns the lowest turn that counts. */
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

/** Reserves permits for a queue while it is their turn, and returns how many. */
function reserve(s: Server, supply: PermitSupply, own: WaitingQueue, lowest: number): number {
  const isOpening =
    supply.windows.length > 0 && countWaiting(supply, own) > BACKLOG_MIN && s.now() - own.offeredAt >= CLOSED_MS;
  const most = Math.min(Math.min(own.waitingJobs, OFFERS_MAX - own.offers), isOpening ? HEAD_START_JOBS : OFFERS_MAX);
  let count = 0;
  while (count < most && covers(supply, demandOfNext(supply, own, lowest))) {
    if (isOpening) own.nextOfferAt = s.now() + HEAD_START_MS;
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
  const knownMs = knownWaitMs(s, supply, demand);
  const isKnown = own.isReady && own.offers < OFFERS_MAX && demand.calls <= supply.freePermits;
  const guessMs = isKnown ? 0 : Math.floor(Math.max(0, s.now() - own.offeredAt) / POLLS_PER_WAIT);
  return Math.max(Math.max(POLL_MS_MIN, own.nextOfferAt - s.now()), Math.max(knownMs, guessMs));
}

/**
 * Keys: permits, waiting, deferred, usage, lanes. Arguments: queue, waiting, cost, unused, concurrency, poll, rate
 * limits.
 */
export function poffer(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPoffer(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const limiter = limiterOf(keys);
  const supply = readSupply(s, limiter, s.num(args[CONCURRENCY]), args, RATES);
  typeCheckWaitedLanes(s, keys[LANES]);
  const own = entryOf(s, supply.queues, args[QUEUE]);
  const lowest = lowestTurn(supply);
  // The clock may have been set back.
  own.nextOfferAt = Math.min(own.nextOfferAt, s.now() + HEAD_START_MS);
  own.waitingJobs = s.num(args[WAITING]);
  endOffers(own, s.num(args[UNUSED]), own.nextCost);
  if (args[COST] === "0") own.isReady = false;
  else {
    joinTurns(supply, own);
    own.nextCost = affordable(supply.windows, s.num(args[COST]));
    own.turn = Math.max(own.turn, lowest);
  }
  const count = own.isReady && own.nextOfferAt <= s.now() ? reserve(s, supply, own, lowest) : 0;
  const ms = Math.min(s.num(args[POLL_MS]), nextPollMs(s, supply, own, lowest));
  own.liveUntil = s.now() + ms + LAPSE_MS;
  saveWaitingQueue(s, limiter, supply.queues, own);
  if (countWaiting(supply, own) === 0) forgetWaitedLanes(s, keys[LANES]);
  return [count, ms];
}
