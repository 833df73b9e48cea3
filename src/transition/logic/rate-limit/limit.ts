/**
 * Concurrency and rate limits.
 *
 * Queue limits are in `meta` (`concurrency`, and `max` claims per `duration` ms), and lane rates in `rate`. Limited
 * jobs are not modified. A rate-limited lane leaves the ring and enters the `rest` set, where the empty name means the
 * queue. A new head of `rest` wakes a worker to set a timer.
 *
 * `burst` selects the algorithm and the meaning of the usage values:
 *
 * - Absent: a fixed window from the first claim, as in protocol 3. `at` is its end and `level` its claims.
 *
 * - 0: a sliding window. `at` is its start, `level` its claims and `before` the previous window's, weighted by overlap.
 *
 * - Positive: a token bucket of that size, refilled at `max` per `duration`. `level` is the usage at time `at`, in
 * claims x duration.
 *
 * Values stay below 2^53, because `max` and `burst` are at most 2^20 and `duration` at most 2^31. A job's `cost`
 * (default 1) is charged to each limit, capped at its capacity so that the job can eventually run. A job that costs
 * more than remains blocks its lane or queue until there is enough.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";

/** The largest `max` and burst. */
export const RATE_MAX = 1048576;

/** The longest duration of a rate, in ms: 24 days. */
export const RATE_MS_MAX = 2147483648;

/** The `burst` value that selects a fixed window. */
const WINDOW = -1;

/** A rate limit and its usage during one call. */
export interface Rate {
  /** A lane, or empty for the queue. */
  readonly subject: Bytes;
  readonly max: number;
  readonly duration: number;
  readonly burst: number;
  at: number;
  level: number;
  before: number;
  /** This call's remaining and consumed capacity. */
  left: number;
  spent: number;
  /** The next job's cost if it exceeds the remaining capacity, otherwise 0. */
  lacks: number;
}

/** Parses an integer field that another client may have written. Returns `other` if it is invalid. */
function numberIn(s: Server, field: Bytes | false, most: number, other: number): number {
  return field !== false && s.int(field, 0, most) ? s.num(field) : other;
}

/** Advances usage to the current time. Resets it if the clock moved backwards. */
function age(s: Server, rate: Rate): void {
  const now = s.now();
  const duration = rate.duration;
  if (rate.burst === WINDOW) {
    if (rate.at <= now || rate.at > now + duration) {
      rate.at = now + duration;
      rate.level = 0;
    }
    return;
  }
  const elapsed = now - rate.at;
  if (rate.burst > 0) {
    const gone = Math.min(rate.level, rate.burst * duration);
    if (elapsed > 0) rate.level = elapsed * rate.max >= gone ? 0 : gone - elapsed * rate.max;
    else rate.level = gone;
    rate.at = now;
  } else if (elapsed < 0 || elapsed >= 2 * duration) {
    rate.at = now;
    rate.level = 0;
    rate.before = 0;
  } else if (elapsed >= duration) {
    rate.at += duration;
    rate.before = rate.level;
    rate.level = 0;
  }
}

/** The capacity of an updated rate limit, which caps a job's cost. */
function capacity(rate: Rate): number {
  return rate.burst > 0 ? rate.burst : rate.max;
}

/** The claims remaining in an updated rate limit. */
function allowance(s: Server, rate: Rate): number {
  const duration = rate.duration;
  if (rate.burst > 0) return Math.max(0, Math.floor((rate.burst * duration - rate.level) / duration));
  if (rate.burst === WINDOW) return Math.max(0, rate.max - rate.level);
  const share = Math.floor((rate.before * (duration - (s.now() - rate.at))) / duration);
  return Math.max(0, rate.max - rate.level - share);
}

/** When an updated rate limit will next allow `need` claims. */
function freeAt(s: Server, rate: Rate, need: number): number {
  const duration = rate.duration;
  if (rate.burst === WINDOW) return rate.at;
  if (rate.burst > 0) return s.now() + Math.ceil((rate.level + (need - rate.burst) * duration) / rate.max);
  const isFull = rate.level + need > rate.max;
  const from = isFull ? rate.at + duration : rate.at;
  const fading = isFull ? rate.level : rate.before;
  const room = (isFull ? rate.max : rate.max - rate.level) - need + 1;
  // The first time at which the previous window's weighted share fits.
  const wait = fading < room ? 0 : duration - Math.ceil((room * duration) / fading) + 1;
  return from + Math.max(0, wait);
}

/** The cooldown end of a lane, or of the queue for an empty name; 0 for none. */
export function restsUntil(s: Server, base: Bytes, subject: Bytes): number {
  const until = s.call("ZSCORE", `${base}rest`, subject);
  return until === false ? 0 : s.num(until);
}

/** Whether a lane is in cooldown, including a due one that no claim has ended yet. */
export function isResting(s: Server, base: Bytes, lane: Bytes): boolean {
  return s.call("ZSCORE", `${base}rest`, lane) !== false;
}

/** Starts or extends a lane or queue cooldown. Deletes before writing, so that it works at `maxmemory`. */
export function startCooldown(s: Server, base: Bytes, subject: Bytes, until: number): void {
  if (restsUntil(s, base, subject) >= until) return;
  s.call("ZREM", `${base}rest`, subject);
  s.call("ZADD", `${base}rest`, until, subject);
}

/** Parses max, duration, burst, at, level and before, starting at index `from`. */
function rateOf(s: Server, subject: Bytes, fields: (Bytes | false)[], from: number): Rate | false {
  const max = numberIn(s, fields[from], RATE_MAX, 0);
  const duration = numberIn(s, fields[from + 1], RATE_MS_MAX, 0);
  if (max === 0 || duration === 0) return false;
  const rate: Rate = {
    subject,
    max,
    duration,
    burst: numberIn(s, fields[from + 2], RATE_MAX, WINDOW),
    at: numberIn(s, fields[from + 3], NUMBER_MAX, 0),
    level: numberIn(s, fields[from + 4], NUMBER_MAX, 0),
    before: numberIn(s, fields[from + 5], RATE_MAX, 0),
    left: 0,
    spent: 0,
    lacks: 0,
  };
  age(s, rate);
  rate.left = allowance(s, rate);
  return rate;
}

/** Returns a lane's rate limit and remaining capacity, or `false`. */
export function readLaneRate(s: Server, base: Bytes, lane: Bytes): Rate | false {
  const fields = s.call("HMGET", `${base}rate`, `m${lane}`, `d${lane}`, `b${lane}`, `a${lane}`, `l${lane}`, `p${lane}`);
  return rateOf(s, lane, fields, 0);
}

/**
 * The queue's rate limit, or `false`. An externally written `limiter` counter applies while no EchoMQ window is open.
 */
function readQueueRate(s: Server, base: Bytes, settings: (Bytes | false)[]): Rate | false {
  const call = s.call;
  const spent = call("HMGET", `${base}rate`, "a", "l", "p");
  const fields = [settings[2], settings[3], settings[4], spent[0], spent[1], spent[2]];
  const rate = rateOf(s, "", fields, 0);
  if (rate === false || rate.burst !== WINDOW || rate.level > 0) return rate;
  if (s.holds(`${base}limiter`) !== "string") return rate;
  const count = numberIn(s, call("GET", `${base}limiter`), RATE_MAX, 0);
  if (count === 0) return rate;
  const left = call("PTTL", `${base}limiter`);
  if (left <= 0 || left > rate.duration) return rate;
  rate.at = s.now() + left;
  rate.level = count;
  rate.left = allowance(s, rate);
  return rate;
}

/** The queue limits that apply to a claim. */
export interface Gate {
  /** The number of jobs allowed, up to the requested count. */
  room: number;
  /** The rate of the queue, `false` for none. */
  rate: Rate | false;
  /** Whether any limit other than a pause applies, so that this call must check and update it. */
  limited: boolean;
  /** Whether lanes have rates. */
  rated: boolean;
  /** Whether any job name has a limit, which routes matching jobs from `pending` to lanes. */
  named: boolean;
  /** Cooldowns started by this call: lanes, or an empty name for the queue. */
  readonly rested: Bytes[];
}

/** Starts a cooldown until the limit allows the next job's known cost. */
function sendToRest(s: Server, base: Bytes, gate: Gate, rate: Rate): void {
  const until = freeAt(s, rate, Math.max(1, rate.lacks));
  startCooldown(s, base, rate.subject, until);
  gate.rested[gate.rested.length] = rate.subject;
  if (rate.subject === "") {
    // Protocol 3 clients see an exhausted counter that expires when claims resume.
    s.call("SET", `${base}limiter`, Math.max(rate.max, rate.level));
    s.call("PEXPIREAT", `${base}limiter`, until);
  }
}

/** The gate of a queue without any limit. */
export function openGate(want: number): Gate {
  return { room: want, rate: false, limited: false, rated: false, named: false, rested: [] };
}

/**
 * Reads the claim allowance of a queue with settings or cooldowns, and type-checks all limit keys.
 *
 * @cold
 */
export function readGate(s: Server, base: Bytes, want: number): Gate {
  const call = s.call;
  const gate = openGate(want);
  const settings = call("HMGET", `${base}meta`, "paused", "concurrency", "max", "duration", "burst");
  gate.limited = call("ZCARD", `${base}rest`) > 0 || settings[2] !== false;
  if (call("HLEN", `${base}rate`) > 0) {
    gate.limited = true;
    gate.rated = true;
    gate.named = call("HEXISTS", `${base}rate`, "n") === 1;
  }
  if (settings[0] !== false || want === 0 || restsUntil(s, base, "") > s.now()) {
    gate.room = 0;
    return gate;
  }
  const ceiling = numberIn(s, settings[1], NUMBER_MAX, 0);
  if (ceiling > 0) gate.room = Math.min(want, Math.max(0, ceiling - call("ZCARD", `${base}active`)));
  if (settings[2] === false || gate.room === 0) return gate;
  const rate = readQueueRate(s, base, settings);
  if (rate === false) return gate;
  gate.rate = rate;
  if (rate.left === 0) sendToRest(s, base, gate, rate);
  gate.room = Math.min(gate.room, rate.left);
  return gate;
}

/** Returns the rate limit capacity that a job's `cost` consumes. */
function priceOf(s: Server, rate: Rate, cost: Bytes | false): number {
  return Math.min(Math.max(1, numberIn(s, cost, RATE_MAX, 1)), capacity(rate));
}

/** Whether a rate limit allows a job's `cost`. Sets `lacks` if not. */
export function affords(s: Server, rate: Rate, cost: Bytes | false): boolean {
  const price = priceOf(s, rate, cost);
  rate.lacks = price > rate.left ? price : 0;
  return rate.lacks === 0;
}

/** Charges a job's `cost` to a rate limit. */
export function charge(s: Server, rate: Rate, cost: Bytes | false): void {
  const price = priceOf(s, rate, cost);
  rate.left -= price;
  rate.spent += price;
}

/**
 * Saves usage and starts a cooldown if too little remains. Returns whether it did.
 *
 * @cold
 */
export function spend(s: Server, base: Bytes, gate: Gate, rate: Rate): boolean {
  const call = s.call;
  const spent = rate.spent;
  if (spent > 0) {
    const subject = rate.subject;
    rate.level += rate.burst > 0 ? spent * rate.duration : spent;
    rate.spent = 0;
    call("HSET", `${base}rate`, `a${subject}`, rate.at, `l${subject}`, rate.level);
    if (rate.burst === 0) call("HSET", `${base}rate`, `p${subject}`, rate.before);
    if (subject === "" && rate.burst === WINDOW) {
      call("SET", `${base}limiter`, rate.level);
      call("PEXPIREAT", `${base}limiter`, rate.at);
    }
  }
  if (rate.lacks === 0 && rate.left > 0) return false;
  sendToRest(s, base, gate, rate);
  return true;
}

/** Whether limits block claims. Runs after writes, so it tolerates keys of the wrong type. */
export function isLimited(s: Server, base: Bytes): boolean {
  const call = s.call;
  if (s.holds(`${base}rest`) === "zset" && restsUntil(s, base, "") > s.now()) return true;
  const ceiling = numberIn(s, call("HGET", `${base}meta`, "concurrency"), NUMBER_MAX, 0);
  return ceiling > 0 && s.holds(`${base}active`) === "zset" && call("ZCARD", `${base}active`) >= ceiling;
}

/** Whether the queue has a concurrency limit, so that finishing any job can unblock another. */
export function hasCeiling(s: Server, base: Bytes): boolean {
  return s.call("HEXISTS", `${base}meta`, "concurrency") === 1;
}

/** Returns the lane that a field of `rate` configures, or an empty string for other fields. */
export function ratedLane(s: Server, field: Bytes): Bytes {
  return s.char(field, 0) === "m" ? field.slice(1) : "";
}

/**
 * Derives the stored burst from max, duration, way and burst, starting at `from`: empty for a fixed window, `0` for a
 * sliding window, or the token bucket size.
 */
export function burstOf(args: Bytes[], from: number): Bytes {
  if (args[from + 2] === "window") return "";
  if (args[from + 2] === "sliding") return "0";
  return args[from + 3] === "0" ? args[from] : args[from + 3];
}

/** Whether a changed duration or burst invalidates the recorded usage. */
export function changesCounting(before: (Bytes | false)[], duration: Bytes, burst: Bytes): boolean {
  return before[0] !== duration || (before[1] === false ? "" : before[1]) !== burst;
}

/** Resets a rate limit's usage. */
export function forgetSpent(s: Server, base: Bytes, subject: Bytes): void {
  s.call("HDEL", `${base}rate`, `a${subject}`, `l${subject}`, `p${subject}`);
}
