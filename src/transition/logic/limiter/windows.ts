/**
 * The rate limits of a named limiter.
 *
 * A limit's usage is stored under its duration and algorithm, so callers that differ only in `max` share it, as they
 * do during a deploy that changes the limit.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { keepLimiterUsage, type Limiter, readLimiterUsage, writeLimiterUsage } from "../../store/limits/permits.ts";
import { burstOf, freeAt, type Rate, rateOf } from "../../store/limits/rate-arithmetic.ts";
import { RATE_WIDTH } from "./rate-syntax.ts";

/** Reads the usage of the validated rate limits in `args`, from position `from` on. */
export function readWindows(s: Server, limiter: Limiter, args: Bytes[], from: number): Rate[] {
  const windows: Rate[] = [];
  const stop = args.length;
  for (let at = from; at < stop; at += RATE_WIDTH) {
    const subject = `:${args[at + 2]}:${args[at + 1]}`;
    const fields = readLimiterUsage(s, limiter, subject);
    const rate = rateOf(s, subject, args[at], args[at + 1], burstOf(args, at), fields);
    if (rate !== false) windows[windows.length] = rate;
  }
  return windows;
}

/** Whether every limit has a permit for a caller with `ahead` callers before it. */
export function windowsAllow(windows: Rate[], ahead: number): boolean {
  for (const rate of windows) if (ahead >= rate.left) return false;
  return true;
}

/** The ms until a limit's usage no longer counts. */
function lifetimeOf(s: Server, rate: Rate): number {
  if (rate.burst > 0) return Math.ceil(rate.level / rate.max);
  return rate.at - s.now() + (rate.burst === 0 ? 2 * rate.duration : 0);
}

/** Charges a call's cost to every limit. */
export function chargeWindows(s: Server, limiter: Limiter, windows: Rate[], cost: number): void {
  let keepMs = 0;
  for (const rate of windows) {
    rate.level += rate.burst > 0 ? cost * rate.duration : cost;
    writeLimiterUsage(s, limiter, rate);
    keepMs = Math.max(keepMs, lifetimeOf(s, rate));
  }
  if (keepMs > 0) keepLimiterUsage(s, limiter, keepMs);
}

/** Returns what is left of a charge that was made at the server time `chargedAt`. Other calls' usage stays. */
export function refundWindows(s: Server, limiter: Limiter, windows: Rate[], cost: number, chargedAt: number): void {
  for (const rate of windows) {
    const level = rate.level;
    const before = rate.before;
    const refilled = Math.min(Math.max(0, s.now() - chargedAt), cost * rate.duration);
    if (rate.burst > 0) rate.level = Math.max(0, level - Math.max(0, cost * rate.duration - refilled * rate.max));
    else if (chargedAt >= (rate.burst === 0 ? rate.at : rate.at - rate.duration))
      rate.level = Math.max(0, level - cost);
    else if (rate.burst === 0 && chargedAt >= rate.at - rate.duration) rate.before = Math.max(0, before - cost);
    if (rate.level !== level || rate.before !== before) writeLimiterUsage(s, limiter, rate);
  }
}

/** Caps a cost at what every limit can ever allow. A job may have joined its line under higher limits. */
export function affordable(windows: Rate[], cost: number): number {
  let most = cost;
  for (const rate of windows) most = Math.min(most, rate.burst > 0 ? rate.burst : rate.max);
  return most;
}

/** Returns how long permits can stay unused and still be made up for, up to `most` ms: half a limit's refill time. */
export function slackMs(windows: Rate[], most: number): number {
  let ms = most;
  for (const rate of windows) {
    ms = Math.min(ms, Math.floor(((rate.burst > 0 ? rate.burst : rate.max) * rate.duration) / (2 * rate.max)));
  }
  return ms;
}

/**
 * How long the other limits need for the first `count` permits of a fixed window, so that those do not come at once.
 */
function spreadOf(rate: Rate, windows: Rate[], count: number, turnMs: number): number {
  let ms = turnMs;
  for (const other of windows) {
    if (other.duration < rate.duration) ms = Math.max(ms, Math.floor(count / other.max) * other.duration);
  }
  return Math.min(ms, rate.duration - 1);
}

/**
 * The ms until every limit has a permit for a caller with `ahead` callers before it.
 *
 * @param holdMs how long `concurrency` permits take; 0 if that is unknown or unlimited.
 * @inline
 */
export function windowsWaitMs(s: Server, windows: Rate[], ahead: number, holdMs: number, concurrency: number): number {
  let most = 0;
  for (const rate of windows) {
    const over = ahead - rate.left;
    if (over >= 0) {
      const need = rate.burst > 0 ? rate.left + 1 : Math.min(rate.left + 1, rate.max);
      let ms = Math.max(0, freeAt(s, rate, need) - s.now());
      if (rate.burst >= 0) ms += Math.ceil((over * rate.duration) / rate.max);
      else {
        const rounds = Math.floor(over / rate.max);
        const place = over - rounds * rate.max;
        const turnMs = concurrency > 0 ? Math.floor(place / concurrency) * holdMs : 0;
        ms += rounds * rate.duration + spreadOf(rate, windows, place, turnMs);
      }
      most = Math.max(most, ms);
    }
  }
  return most;
}
