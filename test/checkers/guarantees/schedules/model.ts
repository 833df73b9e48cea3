/**
 * Predicts a scheduler's runs from guarantee 9. It shares no code with the product: it lists all occurrences of a rule,
 * each with its local time, and keeps a position in that list.
 */

import { isDeepStrictEqual } from "node:util";
import { DAY, HOUR, MINUTE, type Rule, type Schedule, START_MS } from "./program.ts";

interface Occurrence {
  readonly atMs: number;
  readonly localMs: number;
}

/** The offsets in hours, before and after the zone's change of March 2027. Programs end before the next one. */
const OFFSETS: Readonly<Record<string, readonly [before: number, after?: number, change?: string]>> = {
  UTC: [0],
  "Europe/Berlin": [1, 2, "2027-03-28T01:00Z"],
  "America/New_York": [-5, -4, "2027-03-14T07:00Z"],
  "Asia/Kolkata": [5.5],
  "Pacific/Kiritimati": [14],
  "Pacific/Honolulu": [-10],
  "Pacific/Pago_Pago": [-11],
};

export class Model {
  /** The scheduled times of all jobs. */
  readonly runs: number[] = [];
  /** The rules that have decided something. */
  readonly seen = new Set<string>();
  nowMs = START_MS;
  schedule: Schedule;
  #upcoming: Occurrence[];
  #fired = 0;
  #isPaused = false;
  /** Whether an occurrence has run or been skipped. */
  #isUsed = false;
  /** A move at `atMs` has put runs in the past, the first of which was due at `wasMs`. */
  #early = { atMs: 0, wasMs: 0 };

  constructor(schedule: Schedule) {
    this.schedule = schedule;
    this.#upcoming = this.#fromNow(schedule);
  }

  get #left(): number {
    return Math.max(0, (this.schedule.limit ?? Infinity) - this.#fired);
  }

  get #next(): Occurrence {
    return this.#upcoming[0]!;
  }

  wait(ms: number, hasWorkers: boolean): void {
    const endMs = this.nowMs + ms;
    if (hasWorkers) {
      for (const { atMs } of this.#upcoming.filter((one) => one.atMs > this.nowMs && one.atMs <= endMs)) {
        this.nowMs = atMs;
        this.fire();
      }
    }
    this.nowMs = endMs;
  }

  /** Fires what is owed. */
  fire(): void {
    while (!this.#isPaused && this.#left > 0 && this.#next.atMs <= this.nowMs) {
      const isEarly = this.#next.atMs <= this.#early.atMs && this.nowMs <= this.#early.wasMs + MINUTE;
      const missed = isEarly ? { all: 100 } : this.schedule.missed;
      if (isEarly) this.seen.add("moved into the past");
      const due = this.#upcoming.filter(({ atMs }) => atMs <= this.nowMs).length;
      this.#upcoming.splice(0, Math.max(0, due - (typeof missed === "object" ? missed.all : 1)));
      const { atMs } = this.#upcoming.shift()!;
      this.#isUsed = true;
      if (missed === "skip" && this.nowMs - atMs > MINUTE) continue;
      this.runs.push(atMs);
      this.#fired++;
    }
  }

  /** Returns whether the upsert is accepted. */
  upsert(schedule: Schedule): boolean {
    const isSameRule = isDeepStrictEqual(schedule.rule, this.schedule.rule);
    if (!isSameRule || schedule.tz !== this.schedule.tz) {
      const before = this.runs.length;
      this.fire();
      if (this.runs.length > before) this.seen.add("owed");
    }
    if (!isSameRule) {
      const nearest = this.#nearestAtNewTime(schedule);
      const keepsCount = nearest !== undefined && schedule.limit === this.schedule.limit;
      if (!keepsCount && this.runs.length > 0 && (schedule.limit ?? Infinity) > this.#left) {
        this.seen.add("refused");
        return false;
      }
      if (!keepsCount) this.#fired = 0;
      if (nearest === undefined) {
        this.#early = { atMs: 0, wasMs: 0 };
        this.#upcoming = this.#fromNow(schedule);
      } else {
        this.seen.add("a new time of day");
        this.#goOnWith(schedule, ({ atMs }) => atMs >= nearest || (!this.#isUsed && atMs > this.nowMs));
      }
    } else if (schedule.tz !== this.schedule.tz) this.#move(schedule);
    else if (this.#left === 0) this.#dropPassed();
    this.schedule = schedule;
    return true;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (this.#isPaused) this.#dropPassed();
    this.#isPaused = false;
  }

  /** Skips the next run, unless that is hourly: which run that is after a move to Kolkata is not promised. */
  skip(): boolean {
    const maySkip = !this.#isPaused && this.#left > 0 && this.schedule.rule.kind !== "hourly";
    if (maySkip) this.#upcoming.shift();
    this.#isUsed ||= maySkip;
    return maySkip;
  }

  #move(schedule: Schedule): void {
    this.seen.add(this.#isPaused ? "moved while paused" : this.#left === 0 ? "moved after its end" : "moved");
    this.#dropPassed();
    const { localMs } = this.#next;
    const isHourly = schedule.rule.kind === "hourly";
    this.#goOnWith(schedule, (one) => (isHourly ? one.atMs > this.nowMs : one.localMs >= localMs));
  }

  #goOnWith(schedule: Schedule, isUpcoming: (one: Occurrence) => boolean): void {
    const { atMs } = this.#next;
    this.#upcoming = occurrences(schedule).filter(isUpcoming);
    this.#early = { atMs: this.nowMs, wasMs: atMs > this.nowMs ? atMs : this.#early.wasMs };
  }

  /** The time that takes the next run's place, if the new schedule is the old one at another time of day. */
  #nearestAtNewTime(schedule: Schedule): number | undefined {
    const days = daysBetweenRuns(schedule.rule);
    const hasBegun = occurrences(this.schedule)[0]!.atMs <= this.nowMs || this.#early.atMs > 0;
    if (days === undefined || days !== daysBetweenRuns(this.schedule.rule) || this.#left === 0 || !hasBegun) return;
    this.#dropPassed();
    const next = this.#next;
    const distance = ({ atMs }: Occurrence) => Math.abs(atMs - next.atMs);
    const datesApart = ({ localMs }: Occurrence) =>
      Math.abs(Math.floor(localMs / DAY) - Math.floor(next.localMs / DAY));
    const near = occurrences(schedule).filter((one) => distance(one) < DAY);
    return near.toSorted((a, b) => distance(a) - distance(b) || datesApart(a) - datesApart(b))[0]?.atMs;
  }

  /** The runs of a new schedule. Until the scheduler is used, an interval owes a first run of the last 24 hours. */
  #fromNow(schedule: Schedule): Occurrence[] {
    const owesFirst = schedule.rule.kind === "interval" && !this.#isUsed;
    return occurrences(schedule).filter(({ atMs }, index) => atMs > this.nowMs - (owesFirst && index === 0 ? DAY : 0));
  }

  /** Drops the runs whose time has passed during a pause, or after the end. */
  #dropPassed(): void {
    if (this.#left > 0 && this.#next.atMs <= this.#early.atMs && this.nowMs < this.#early.wasMs) return;
    this.#upcoming = this.#upcoming.filter(({ atMs }) => atMs > this.nowMs);
  }
}

/** Every occurrence from before the start of a program until long after its end. */
function occurrences({ rule, tz }: Schedule): Occurrence[] {
  const [before, after = before, change = "2030"] = OFFSETS[tz]!;
  const changeMs = Date.parse(change);
  const firstMs = Date.parse("2027-03-08") - (before % 1) * HOUR;
  const hours = Array.from({ length: 120 * 24 }, (_, hour) => firstMs + hour * HOUR);
  return hours
    .map((atMs) => ({ atMs, localMs: atMs + (atMs < changeMs ? before : after) * HOUR }))
    .filter(({ localMs }) => matches(rule, localMs));
}

/** `undefined` for a rule with several times a day. */
function daysBetweenRuns(rule: Rule): number | undefined {
  if (rule.kind === "interval") return rule.days;
  return rule.kind === "daily" && rule.hours.length === 1 ? 1 : undefined;
}

function matches(rule: Rule, localMs: number): boolean {
  if (rule.kind !== "interval") return rule.kind === "hourly" || rule.hours.includes((localMs % DAY) / HOUR);
  const sinceMs = localMs - Date.parse(`${rule.start}Z`);
  return sinceMs >= 0 && sinceMs % (rule.days * DAY) === 0;
}
