/**
 * `ACQUIRE`: takes a permit of a named limiter, or says when to ask again. Clients of release 0.3.0 send it. Later
 * ones send `PTAKE`, which shares its permits and usage.
 *
 * Callers that wait in place are served in order, so a busy process cannot starve a quiet one. Deferred jobs reserve
 * nothing, because they may be cancelled and never return. They are only counted, which gives each its own time.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX, numberIn } from "../bound.ts";
import { checkAcquire } from "../check/limiter/acquire.generated.ts";
import { chargeWindows, readWindows, windowsAllow, windowsWaitMs } from "../logic/limiter/windows.ts";
import { ACQUIRE_ARG } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  AVERAGE_HOLD_MS,
  addDeferred,
  countDeferredAhead,
  countHeldPermits,
  countPermitWaiters,
  dropExpiredPermits,
  FULL_SINCE,
  findPlaceInLine,
  forgetOverdue,
  hasDeferredJobs,
  joinLine,
  keepLimiterUsage,
  LAST_RETURN_AT,
  type Limiter,
  leasePermit,
  leaveLine,
  limiterOf,
  noteFullFromNow,
  noteJobReturned,
  noteNotFull,
  RETURN_GRACE_MS,
  readEstimates,
  removeDeferred,
} from "../store/limits/permits.ts";
import type { Quota } from "../store/limits/quota.ts";
import { RATE_MS_MAX } from "../store/limits/rate-arithmetic.ts";

/** Bounds of the polling interval of a caller that waits for a release, in ms. */
const POLL_MS_MIN = 2;
const POLL_MS_MAX = 100;

/** How long a waiting caller keeps its place after its deadline, which covers the latency of its last call. */
const WAIT_SLACK_MS = 250;

/** The assumed time for which a permit is held, until a release reports it. */
const HOLD_MS_GUESS = 250;

/** The shortest delay of a deferred job. */
const RETURN_MS_MIN = 50;

/** The most that other deferred jobs add to a job's delay. Estimates are less reliable the further they reach. */
const BACKLOG_MS_MAX = 900000;

/** Bounds of the two sets. Excess waiters are rescheduled. Excess rescheduled jobs do not affect delay estimates. */
const WAITING_MAX = 10000;
const DEFERRED_MAX = 1000000;

/** What a limiter can offer at the moment. */
interface Supply {
  readonly windows: Quota[];
  readonly concurrency: number;
  /** The permits that nobody holds. */
  readonly free: number;
  /** The average time for which a permit is held; 0 if unknown. */
  readonly holdMs: number;
}

/** The ms until enough permits should be released. It errs early, because a late job would leave a permit unused. */
function releaseWaitMs(supply: Supply, ahead: number, holdMs: number): number {
  if (supply.concurrency === 0 || ahead < supply.free) return 0;
  return Math.ceil(((ahead - supply.free + 1) * holdMs * 3) / (4 * supply.concurrency));
}

/** The ms until a job behind `ahead` deferred ones should return. Callers that wait for a release may give up. */
function delayOf(s: Server, supply: Supply, ahead: number, waiting: number): number {
  const rateMs = windowsWaitMs(s, supply.windows, waiting + ahead, supply.holdMs, supply.concurrency);
  return Math.max(rateMs, releaseWaitMs(supply, ahead, supply.holdMs > 0 ? supply.holdMs : HOLD_MS_GUESS));
}

/** The caller's member in the set of deferred jobs. */
function jobOf(args: Bytes[]): Bytes {
  return args[ACQUIRE_ARG.job] === "" ? args[ACQUIRE_ARG.permit] : args[ACQUIRE_ARG.job];
}

/** Takes a returning job out of the deferred ones. Returns whether the caller is new and deferred jobs come first. */
function noteArrival(s: Server, limiter: Limiter, args: Bytes[], lastReturnAt: number): boolean {
  // This deletion is the first write, so that jobs can still finish at `maxmemory`.
  const isReturning = removeDeferred(s, limiter, jobOf(args)) || args[ACQUIRE_ARG.job] === "";
  forgetOverdue(s, limiter, isReturning ? s.now() : lastReturnAt);
  if (!hasDeferredJobs(s, limiter)) return false;
  if (!isReturning) return true;
  noteJobReturned(s, limiter);
  return false;
}

/** Puts a job behind the deferred ones. Returns its delay, which grows while no permit is released. */
function deferJob(s: Server, limiter: Limiter, job: Bytes, supply: Supply, waiting: number, fullMs: number): number {
  const ahead = countDeferredAhead(s, limiter);
  const firstMs = Math.min(
    delayOf(s, supply, 0, waiting),
    Math.max(BACKLOG_MS_MAX, windowsWaitMs(s, supply.windows, 0, 0, 0)),
  );
  let backlogMs = Math.max(0, delayOf(s, supply, ahead, waiting) - firstMs) + Math.floor(fullMs / 4);
  // Beyond the bound, spread jobs over the whole range. Multiplying by a prime keeps consecutive jobs apart.
  if (backlogMs > BACKLOG_MS_MAX) {
    const scattered = (ahead + 1) * 104729;
    backlogMs = scattered - Math.floor(scattered / BACKLOG_MS_MAX) * BACKLOG_MS_MAX;
  }
  const ms = Math.max(RETURN_MS_MIN, firstMs + backlogMs);
  if (ahead < DEFERRED_MAX) addDeferred(s, limiter, job, ms);
  return ms;
}

/** Keys: permits, waiting, deferred, usage. Arguments: permit, job, concurrency, lease, wait, rate limits. */
export function acquire(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkAcquire(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const now = s.now();
  const limiter = limiterOf(keys);
  const permit = args[ACQUIRE_ARG.permit];
  const concurrency = s.num(args[ACQUIRE_ARG.concurrency]);
  const waitMs = s.num(args[ACQUIRE_ARG.waitMs]);
  const held = countHeldPermits(s, limiter);
  const waiters = countPermitWaiters(s, limiter);
  const fields = readEstimates(s, limiter);
  const windows = readWindows(s, limiter, args, ACQUIRE_ARG.rest);
  const isBehindDeferred = noteArrival(s, limiter, args, numberIn(s, fields[LAST_RETURN_AT], NUMBER_MAX, 0));
  dropExpiredPermits(s, limiter);
  const place = findPlaceInLine(s, limiter, permit);
  const ahead = place < 0 ? waiters : place;
  const holdMs = numberIn(s, fields[AVERAGE_HOLD_MS], RATE_MS_MAX, 0);
  const supply: Supply = { windows, concurrency, free: concurrency - held, holdMs };
  const isFull = concurrency > 0 && ahead >= supply.free;
  if (!isFull && windowsAllow(windows, ahead)) {
    leaveLine(s, limiter, permit);
    if (fields[FULL_SINCE] !== false) noteNotFull(s, limiter);
    chargeWindows(s, limiter, windows, 1);
    if (concurrency > 0) leasePermit(s, limiter, permit, s.num(args[ACQUIRE_ARG.leaseMs]));
    return ["granted", 0];
  }

  const fullMs = isFull ? Math.max(0, now - numberIn(s, fields[FULL_SINCE], NUMBER_MAX, now)) : 0;
  if (isFull) {
    if (fields[FULL_SINCE] === false) noteFullFromNow(s, limiter);
    keepLimiterUsage(s, limiter, Math.min(fullMs, BACKLOG_MS_MAX) + RETURN_GRACE_MS);
  }
  const rateMs = windowsWaitMs(s, windows, ahead, 0, 0);
  const releaseMs = releaseWaitMs(supply, ahead, holdMs);
  const mayJoin = !isBehindDeferred && releaseMs <= waitMs && waiters < WAITING_MAX;
  if (waitMs > 0 && rateMs <= waitMs && (place >= 0 || mayJoin)) {
    if (place < 0) joinLine(s, limiter, permit, waitMs + WAIT_SLACK_MS);
    const turnMs = holdMs > 0 ? releaseMs : releaseWaitMs(supply, ahead, HOLD_MS_GUESS);
    const pollMs = Math.min(POLL_MS_MAX, Math.floor(Math.max(turnMs, fullMs) / 4));
    return ["wait", Math.min(waitMs, Math.max(rateMs, Math.max(POLL_MS_MIN, pollMs)))];
  }
  leaveLine(s, limiter, permit);
  return ["later", deferJob(s, limiter, jobOf(args), supply, place < 0 ? waiters : waiters - 1, fullMs)];
}
