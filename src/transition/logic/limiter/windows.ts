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

/** Charges one permit to every limit. */
export function chargeWindows(s: Server, limiter: Limiter, windows: Rate[]): void {
  let keepMs = 0;
  for (const rate of windows) {
    rate.level += rate.burst > 0 ? rate.duration : 1;
    writeLimiterUsage(s, limiter, rate);
    keepMs = Math.max(keepMs, lifetimeOf(s, rate));
  }
  if (keepMs > 0) keepLimiterUsage(s, limiter, keepMs);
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
