/**
 * Stores the usage of a named limiter's rate limits.
 *
 * A limit's usage is stored under its duration and algorithm, because every caller brings its own limits. During a
 * deploy that changes them, windows still share one count: a new one starts with the log of the last caller's longest
 * window, and a counter of all charges shows each what the others have taken since.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { remainder } from "../../bound.ts";
import { layout } from "../../layout.ts";
import { PTAKE_RATE } from "../../positions.generated.ts";
import type { Server } from "../../server.ts";
import type { Limiter } from "./permits.ts";
import { type Quota, quotaOf, storedLevels, unitsLeft } from "./quota.ts";
import { SLIDING_WINDOW } from "./rate-arithmetic.ts";
import {
  addToLog,
  dropExpired,
  logText,
  type NumberList,
  parseLog,
  type StartLog,
  storedAtOf,
  takeNumber,
  USAGE,
} from "./start-log.ts";

/** The counter of charges wraps at 2^50. */
const COUNT_MODULUS = 1125899906842624;

/** A window's `log` starts with the counter's value when it was written. Release 0.13.0 overwrites `before`. */
const LIMIT_USAGE = layout([...USAGE.all, "log"]);

/** The charges to all windows of a limiter. */
export interface Charges {
  count: number;
  lastAt: number;
  /** The subject of the last caller's longest window, or an empty string. */
  longest: Bytes;
}

export function chargesOf(s: Server, stored: Bytes | false): Charges {
  const list: NumberList = { rest: stored === false ? "" : stored };
  const count = takeNumber(s, list);
  const lastAt = takeNumber(s, list);
  return { count, lastAt, longest: list.rest };
}

export function countCharge(s: Server, charges: Charges, cost: number, longest: Bytes): void {
  charges.count = remainder(charges.count + cost, COUNT_MODULUS);
  charges.lastAt = s.now();
  charges.longest = longest;
}

/** Returns a window's log with the charges that callers with other windows have made since the count was `seen`. */
function withOtherCharges(s: Server, limiter: Limiter, log: StartLog, charges: Charges, seen: number): StartLog {
  if (log.total === 0) {
    const stored = s.call("HGET", limiter.usage, `w${charges.longest}`);
    const list: NumberList = { rest: stored === false ? "" : stored };
    takeNumber(s, list);
    const inherited = parseLog(s, log.max, log.duration, list.rest);
    dropExpired(s, inherited);
    inherited.isAmended = inherited.total > 0;
    return inherited;
  }
  // A usage without a log has seen no count.
  if (log.loggedAt === 0) return log;
  const missed = Math.min(remainder(charges.count - seen + COUNT_MODULUS, COUNT_MODULUS), log.max);
  addToLog(s, log, missed, Math.min(charges.lastAt, s.now()));
  log.isAmended = true;
  return log;
}

/** Returns the validated limit at position `from` of `args`, with its usage at the current time. */
export function readQuota(s: Server, limiter: Limiter, charges: Charges, args: Bytes[], from: number): Quota {
  const subject = `:${args[from + PTAKE_RATE.way]}:${args[from + PTAKE_RATE.duration]}`;
  const usage = s.call("HMGET", limiter.usage, `a${subject}`, `l${subject}`, `p${subject}`, `w${subject}`);
  const stored = usage[LIMIT_USAGE.log];
  const list: NumberList = { rest: stored === false ? "" : stored };
  const seen = takeNumber(s, list);
  const quota = quotaOf(s, subject, args, from, usage, list.rest);
  const log = quota.log;
  if (log !== false && seen !== charges.count) quota.log = withOtherCharges(s, limiter, log, charges, seen);
  quota.left = unitsLeft(quota);
  return quota;
}

/** Stores a rate limit's usage. Follow it with `keepLimiterUsage`. */
export function writeQuota(s: Server, limiter: Limiter, charges: Charges, quota: Quota): void {
  const subject = quota.subject;
  const log = quota.log;
  if (log === false) {
    const levels = storedLevels(quota);
    s.call("HSET", limiter.usage, `a${subject}`, s.now(), `l${subject}`, levels[0], `p${subject}`, levels[1]);
    return;
  }
  const at = storedAtOf(s, log, quota.burst === SLIDING_WINDOW);
  const count = s.text(charges.count);
  s.call(
    "HSET",
    limiter.usage,
    `a${subject}`,
    at,
    `l${subject}`,
    log.total,
    `p${subject}`,
    "0",
    `w${subject}`,
    `${count},${logText(s, log, at)}`,
    "charges",
    `${count},${s.text(charges.lastAt)},${charges.longest}`,
  );
}
