/**
 * The usage of a rolling window, which never allows more than `max` units in any `duration`.
 *
 * Starts are counted in groups. A group closes at a sixteenth of `max` or of `duration`, and counts until its last
 * start is a `duration` old. So a start can count a little too long, but never too briefly.
 *
 * Release 0.13.0 reads and writes only a window's `at` and `level`. They are kept up to date for it, and the log
 * repeats both, which shows what it has started since (docs/protocol/limits.md).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { PREFETCH_WINDOW_MS } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX, numberIn } from "../../bound.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";

const GROUPS = 16;

/** Refunds and a lower `max` leave small groups. From this length on, only time closes one. */
const CLOSED_BYTES_MAX = 600;

/** A window without a log ends at most this much later than it would have, or an upgrade could stop a month's quota. */
const UNLOGGED_MS_MAX = 3600000;

/** A stored usage. `before` is the previous window's level, in a `sliding` window of release 0.13.0. */
export const USAGE = layout(["at", "level", "before"]);

export interface StartLog {
  max: number;
  duration: number;
  /** The units that count. */
  total: number;
  /** The open group's units, and its first and last start. The last is in the future for prefetched jobs. */
  open: number;
  openedAt: number;
  lastAt: number;
  /** The last start and the units of each earlier group, oldest first. A comma follows each number. */
  closed: Bytes;
  /** The oldest group's last start, or its first if it is open. */
  oldestAt: number;
  /** The `at` that was stored with the log; 0 without a log. */
  loggedAt: number;
  /** Whether it has units that the stored log lacks. */
  isAmended: boolean;
  /** Whether the stored usage lies in the future, because the clock moved backwards. */
  isRewound: boolean;
}

/** The unread part of a list of numbers. */
export interface NumberList {
  rest: Bytes;
}

/** Reads the next number. One that is missing or damaged is 0. @cold */
export function takeNumber(s: Server, list: NumberList): number {
  const rest = list.rest;
  const comma = rest.indexOf(",");
  list.rest = comma < 0 ? "" : s.between(rest, comma + 1, rest.length);
  return comma < 0 ? 0 : numberIn(s, s.between(rest, 0, comma), NUMBER_MAX, 0);
}

/** Parses a log, with the groups that no longer count. @cold */
export function parseLog(s: Server, max: number, duration: number, text: Bytes): StartLog {
  const list: NumberList = { rest: text };
  const loggedAt = takeNumber(s, list);
  const total = takeNumber(s, list);
  const open = takeNumber(s, list);
  const openedAt = takeNumber(s, list);
  const lastAt = takeNumber(s, list);
  const closed = list.rest;
  return {
    max,
    duration,
    total,
    open,
    openedAt,
    lastAt,
    closed,
    oldestAt: 0,
    loggedAt,
    isAmended: false,
    isRewound: false,
  };
}

/** The `at` to store: the end of a `window` or the start of a `sliding` one, as if the last start had opened it. */
export function storedAtOf(s: Server, log: StartLog, isSliding: boolean): number {
  return Math.min(log.lastAt, s.now()) + (isSliding ? 0 : log.duration);
}

/** Reverses {@link parseLog}. @cold */
export function logText(s: Server, log: StartLog, at: number): Bytes {
  return `${s.text(at)},${s.text(log.total)},${s.text(log.open)},${s.text(log.openedAt)},${s.text(log.lastAt)},${log.closed}`;
}

/** Drops the groups that no longer count. @cold */
export function dropExpired(s: Server, log: StartLog): void {
  const expiredAt = s.now() - log.duration;
  if (log.lastAt <= expiredAt) {
    log.total = 0;
    log.open = 0;
    log.closed = "";
    log.openedAt = s.now();
  }
  const list: NumberList = { rest: log.closed };
  while (list.rest !== "") {
    log.oldestAt = takeNumber(s, list);
    if (log.oldestAt > expiredAt) return;
    log.total = Math.max(0, log.total - takeNumber(s, list));
    log.closed = list.rest;
  }
  log.oldestAt = log.openedAt;
}

/**
 * About how long ago the oldest start that counts was claimed. A closed group has only its last start, which is dated
 * later if it was prefetched. That is assumed while the log's latest start was prefetched too.
 *
 * @cold
 */
export function loggedMs(s: Server, log: StartLog): number {
  const ms = s.now() - log.oldestAt;
  if (log.closed === "") return Math.max(0, ms);
  const lateMs = log.lastAt > s.now() ? PREFETCH_WINDOW_MS : 0;
  return Math.max(0, ms + lateMs + Math.floor(log.duration / GROUPS));
}

/** Counts units that start at the time `at`, or earlier. @cold */
export function addToLog(s: Server, log: StartLog, units: number, at: number): void {
  const from = Math.min(at, s.now());
  const isFull = log.open * GROUPS >= log.max && log.closed.length < CLOSED_BYTES_MAX;
  if (log.open === 0 || (at > log.lastAt && (isFull || (from - log.openedAt) * GROUPS >= log.duration))) {
    if (log.open > 0) log.closed = `${log.closed}${s.text(log.lastAt)},${s.text(log.open)},`;
    log.openedAt = from;
    log.open = 0;
  }
  log.open += units;
  log.total += units;
  log.lastAt = Math.max(log.lastAt, at);
}

/** Moves the starts that lie in the future to the present. @cold */
function rewind(s: Server, log: StartLog): void {
  const list: NumberList = { rest: log.closed };
  log.closed = "";
  while (list.rest !== "") {
    const at = takeNumber(s, list);
    const units = takeNumber(s, list);
    if (at > s.now()) log.open += units;
    else log.closed = `${log.closed}${s.text(at)},${s.text(units)},`;
  }
  log.openedAt = Math.min(log.openedAt, s.now());
  log.lastAt = s.now();
}

/** Counts a usage that has no log. A previous window fades evenly, as release 0.13.0 assumes. @cold */
function addUnlogged(s: Server, log: StartLog, openedAt: number, level: number, before: number): void {
  const duration = log.duration;
  for (let part = 1; part <= GROUPS; part += 1) {
    const units = Math.ceil((before * part) / GROUPS) - Math.ceil((before * (part - 1)) / GROUPS);
    const at = openedAt - Math.floor((duration * (GROUPS - part)) / GROUPS);
    if (units > 0) addToLog(s, log, units, Math.min(at, s.now()));
  }
  if (level > 0) addToLog(s, log, level, Math.min(s.now(), openedAt + Math.min(duration, UNLOGGED_MS_MAX)));
}

/** Returns a window's usage at the current time. `most` bounds its stored levels. @cold */
export function readLog(
  s: Server,
  max: number,
  duration: number,
  isSliding: boolean,
  usage: (Bytes | false)[],
  text: Bytes | false,
  most: number,
): StartLog {
  const at = numberIn(s, usage[USAGE.at], NUMBER_MAX - duration, 0);
  const level = numberIn(s, usage[USAGE.level], most, 0);
  const log = parseLog(s, max, duration, text === false || at === 0 ? "" : text);
  const openedAt = isSliding ? at : at - duration;
  log.isRewound = openedAt > s.now() || log.lastAt > s.now() + PREFETCH_WINDOW_MS;
  if (log.isRewound && log.loggedAt > 0) rewind(s, log);
  log.isAmended = at !== log.loggedAt || level !== log.total;
  if (log.isAmended) {
    const missed = at === log.loggedAt ? level - log.total : level;
    const before = isSliding ? numberIn(s, usage[USAGE.before], most, 0) : 0;
    if (log.loggedAt === 0) addUnlogged(s, log, openedAt, level, before);
    else if (missed > 0) addToLog(s, log, missed, Math.min(s.now(), openedAt + duration));
  }
  dropExpired(s, log);
  return log;
}

/** When `need` more units fit. @cold */
export function logFreeAt(s: Server, log: StartLog, need: number): number {
  const list: NumberList = { rest: log.closed };
  let excess = log.total + need - log.max;
  let at = s.now() - log.duration;
  while (excess > 0 && list.rest !== "") {
    at = takeNumber(s, list);
    excess -= takeNumber(s, list);
  }
  return (excess > 0 ? log.lastAt : at) + log.duration;
}

/** Takes back units that started at `startedAt`. Returns false if they no longer count. @cold */
export function refundLog(s: Server, log: StartLog, units: number, startedAt: number): boolean {
  if (startedAt + log.duration <= s.now()) return false;
  const list: NumberList = { rest: log.closed };
  let taken = -1;
  log.closed = "";
  while (list.rest !== "") {
    const at = takeNumber(s, list);
    let count = takeNumber(s, list);
    if (taken < 0 && at >= startedAt) {
      taken = Math.min(count, units);
      count -= taken;
    }
    if (count > 0) log.closed = `${log.closed}${s.text(at)},${s.text(count)},`;
  }
  if (taken < 0) {
    taken = startedAt < log.openedAt ? 0 : Math.min(log.open, units);
    log.open -= taken;
  }
  log.total = Math.max(0, log.total - taken);
  return taken > 0;
}
