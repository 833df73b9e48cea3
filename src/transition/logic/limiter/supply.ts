/** What a named limiter can grant at the moment, and who has a claim to it. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX, numberIn } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { type Charges, chargesOf } from "../../store/limits/limiter-usage.ts";
import {
  CONTENTION,
  countHeldPermits,
  countPermitWaiters,
  type Limiter,
  readContention,
} from "../../store/limits/permits.ts";
import { type Quota, UNITS_MAX } from "../../store/limits/quota.ts";
import { RATE_MAX } from "../../store/limits/rate-arithmetic.ts";
import { readWaitingQueues, type WaitingQueue, type WaitingQueues } from "../../store/limits/waiting-queues.ts";
import { readWindows, windowsAllow, windowsWaitMs } from "./windows.ts";

/** How long an offer reserves a permit, and how late a queue's worker may be before the queue loses its turn. */
export const LAPSE_MS = 1000;

export interface PermitSupply {
  readonly windows: Quota[];
  readonly charges: Charges;
  readonly heldPermits: number;
  /** The permits that nobody holds. */
  readonly freePermits: number;
  readonly pausedMs: number;
  /** The callers that wait in place, and the highest cost among them. */
  readonly waiters: number;
  readonly waiterCost: number;
  readonly queues: WaitingQueues;
  /** The argument of `readNewcomers`. */
  readonly storedNewcomers: Bytes | false;
  /** What `writeLead` has stored. */
  readonly storedLead: Bytes | false;
  /** What `reportLimits` has stored. */
  readonly storedLimits: Bytes | false;
}

/** A number of calls, and their total cost. */
export interface Demand {
  calls: number;
  units: number;
}

/** Reads and type-checks a limiter. Its rate limits are in `args`, from position `from` on. */
export function readSupply(
  s: Server,
  limiter: Limiter,
  concurrency: number,
  args: Bytes[],
  from: number,
): PermitSupply {
  const heldPermits = countHeldPermits(s, limiter);
  const waiters = countPermitWaiters(s, limiter);
  const contention = readContention(s, limiter);
  const charges = chargesOf(s, contention[CONTENTION.charges]);
  const windows = readWindows(s, limiter, charges, args, from);
  const queues = readWaitingQueues(s, limiter, contention[CONTENTION.queues]);
  const pausedMs = Math.max(0, numberIn(s, contention[CONTENTION.paused], NUMBER_MAX, 0) - s.now());
  const waiterCost = numberIn(s, contention[CONTENTION.cost], UNITS_MAX, 1);
  const freePermits = concurrency === 0 ? NUMBER_MAX : concurrency - heldPermits;
  return {
    windows,
    charges,
    heldPermits,
    freePermits,
    pausedMs,
    waiters,
    waiterCost,
    queues,
    storedNewcomers: contention[CONTENTION.new],
    storedLead: contention[CONTENTION.lead],
    storedLimits: contention[CONTENTION.limits],
  };
}

export function countOffers(supply: PermitSupply): number {
  let offers = 0;
  for (const queue of supply.queues.live) offers += queue.offers;
  return offers;
}

export function addDemand(demand: Demand, calls: number, cost: number): void {
  demand.calls += calls;
  demand.units = Math.min(demand.units + calls * cost, 2 * UNITS_MAX);
}

export function addOffers(demand: Demand, queue: WaitingQueue): void {
  demand.calls += queue.offers;
  demand.units += queue.offeredUnits;
}

/** Ends the reservations of offers that were taken or returned. */
export function endOffers(queue: WaitingQueue, count: number, cost: number): void {
  queue.offers = Math.max(0, queue.offers - count);
  queue.offeredUnits =
    queue.offers === 0 ? 0 : Math.max(queue.offers, queue.offeredUnits - Math.min(count, RATE_MAX) * cost);
}

export function covers(supply: PermitSupply, demand: Demand): boolean {
  return supply.pausedMs === 0 && demand.calls <= supply.freePermits && windowsAllow(supply.windows, demand.units - 1);
}

/** The ms until the pause and the rate limits allow a demand. When a held permit is released is unknown. */
export function knownWaitMs(s: Server, supply: PermitSupply, demand: Demand): number {
  return Math.max(supply.pausedMs, windowsWaitMs(s, supply.windows, demand.units - 1));
}

/** Puts a queue whose jobs have become ready behind the others. */
export function joinTurns(supply: PermitSupply, queue: WaitingQueue): void {
  if (queue.isReady) return;
  for (const other of supply.queues.live) if (other.isReady) queue.turn = Math.max(queue.turn, other.turn + 1);
  queue.isReady = true;
}

/** Puts a queue ahead of the others, because its job did not get the permit that it was offered. */
export function restoreTurn(supply: PermitSupply, queue: WaitingQueue): void {
  for (const other of supply.queues.live) {
    if (other.isReady && other.position !== queue.position)
      queue.turn = Math.min(queue.turn, Math.max(0, other.turn - 1));
  }
}
