/**
 * A clock that only moves when a test advances it. Timers fire by due time, then in creation order, and each timer's
 * effects finish before the next fires. The whole microtask queue is drained between timers, so tests do not depend on
 * how many promise ticks the code takes.
 */

import type { Clock, Timer } from "../../core/engine/ports.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { type ExactTime, exactMs } from "../../core/support/time-values.ts";
import { hostTurn } from "./host-ports.ts";

/** The default start time: 2024-07-01T00:00:00Z in Unix ms. */
export const VIRTUAL_EPOCH_MS = 1_719_792_000_000;

/** Maximum timers fired per call, to detect infinite timer loops. */
const TIMERS_MAX = 1_000_000;

/** Maximum event loop turns in which `later` actions may schedule more actions. */
const TURNS_MAX = 100_000;

/** Polls resume this long before a quiet time ends, so that workers are in their usual rhythm by then. */
const POLL_LEAD_MS = 180_000;

export interface VirtualClockOptions {
  /** The start time, or its Unix ms; {@link VIRTUAL_EPOCH_MS} by default. */
  readonly now?: number | ExactTime;
  /** Returns until when, in Unix ms, nothing can happen that polling would find. The clock skips polls until then. */
  readonly quietUntil?: () => Promise<number> | undefined;
}

interface Entry {
  dueMs: number;
  readonly order: number;
  readonly action: () => void;
  readonly isBackground: boolean;
  readonly isPoll: boolean;
}

export class VirtualClock implements Clock {
  /** No timer is ever late. @internal */
  readonly isExact = true;
  /** Added to the elapsed time to get `now`. `shift` changes it without affecting timers. */
  #offsetMs: number;
  /** Monotonic ms since the start. Timers use it, so clock jumps do not move them. */
  #elapsedMs = 0;
  #order = 0;
  readonly #quietUntil: VirtualClockOptions["quietUntil"];
  /** In order of firing. */
  readonly #timers: Entry[] = [];
  #laterActions: (() => void)[] = [];
  #isTurning = false;
  #isMoving = false;
  /** Notified when the current advance finishes. */
  #onceStill: (() => void)[] = [];

  constructor(options: VirtualClockOptions = {}) {
    this.#offsetMs = timestampOf(options.now ?? VIRTUAL_EPOCH_MS, "now");
    this.#quietUntil = options.quietUntil;
  }

  now(): number {
    return this.#offsetMs + this.#elapsedMs;
  }

  /** The number of pending timers, including background timers. */
  get timerCount(): number {
    return this.#timers.length;
  }

  /** The next timer's due time in Unix ms, if any. */
  get nextDueAt(): number | undefined {
    const next = this.#timers[0];
    return next === undefined ? undefined : this.#offsetMs + next.dueMs;
  }

  /** See {@link Clock.after}. A negative delay counts as 0. */
  after(ms: number, action: () => void, options: Parameters<Clock["after"]>[2] = {}): Timer {
    this.#order += 1;
    const entry: Entry = {
      dueMs: this.#elapsedMs + Math.max(0, ms),
      order: this.#order,
      action,
      isBackground: options.background === true,
      isPoll: options.isPoll === true,
    };
    this.#timers.splice(this.#placeOf(entry), 0, entry);
    return { cancel: () => this.#remove(entry) };
  }

  /** Runs `action` after pending microtasks without advancing time. Implements the `later` port. */
  later(action: () => void): void {
    this.#laterActions.push(action);
    if (!this.#isTurning) void this.#turn();
  }

  /** Runs all pending work that does not depend on a timer. */
  async settle(): Promise<void> {
    await hostTurn();
    for (let turns = 0; this.#laterActions.length > 0; turns++) {
      if (turns > TURNS_MAX) throw new Error(`still busy after ${TURNS_MAX} turns: check for an infinite loop`);
      await hostTurn();
    }
  }

  /** Advances time by ms or a duration such as `"1h"`, firing due timers. Pending work runs before and after each. */
  async advance(duration: DurationInput): Promise<void> {
    if (typeof duration === "number" && !(duration >= 0 && Number.isFinite(duration))) {
      throw new RangeError(`the clock must advance by 0 ms or more, not by ${duration}; use shift() to go back`);
    }
    // Keep fractions, because timer delays can be fractional.
    const ms = typeof duration === "number" ? duration : durationMs(duration, "duration");
    await this.#move(async () => {
      const endMs = this.#elapsedMs + ms;
      await this.#fire(endMs, () => true);
      this.#elapsedMs = endMs;
    });
  }

  /** Advances to a time, or a timestamp in Unix ms. Throws if it is in the past. */
  async advanceTo(at: number | ExactTime): Promise<void> {
    await this.advance(timestampOf(at, "the timestamp") - this.now());
  }

  /** Advances toward a timestamp in Unix ms, stopping early if `isEnough` returns true after a timer's effects. */
  async advanceUntil(at: number, isEnough: () => boolean): Promise<void> {
    const endMs = this.#elapsedMs + Math.max(0, finite(at, "the timestamp") - this.now());
    await this.#move(async () => {
      let isOver = isEnough();
      await this.#fire(endMs, () => {
        isOver ||= isEnough();
        return !isOver;
      });
      if (!isOver && !isEnough()) this.#elapsedMs = endMs;
    });
  }

  /**
   * Fires timers until only background timers remain, and returns the number fired. Recurring timers such as worker
   * heartbeats never finish, so pass `limitMs` to bound the advance.
   */
  async runUntilIdle(options: { readonly limitMs?: number } = {}): Promise<number> {
    const { limitMs } = options;
    if (limitMs !== undefined && finite(limitMs, "limitMs") < 0) {
      throw new RangeError(`limitMs must be 0 ms or more, not ${limitMs}`);
    }
    const endMs = this.#elapsedMs + (limitMs ?? Number.POSITIVE_INFINITY);
    return await this.#move(() => this.#fire(endMs, () => this.#timers.some((timer) => !timer.isBackground)));
  }

  /** Resolves once no advance is in progress. */
  async still(): Promise<void> {
    while (this.#isMoving) await new Promise<void>((resolve) => void this.#onceStill.push(resolve));
  }

  /** Simulates a wall-clock jump in either direction. Timers are unaffected. */
  shift(ms: number): void {
    this.#offsetMs += finite(ms, "the step");
  }

  /** Runs pending work, and then `action`. */
  async #move<Result>(action: () => Promise<Result>): Promise<Result> {
    if (this.#isMoving) throw new Error("the clock is already advancing: await the earlier call first");
    this.#isMoving = true;
    try {
      await this.settle();
      return await action();
    } finally {
      this.#isMoving = false;
      for (const notify of this.#onceStill.splice(0)) notify();
    }
  }

  async #fire(endMs: number, isWanted: () => boolean): Promise<number> {
    let fired = 0;
    for (let next = this.#timers[0]; next !== undefined && isWanted() && next.dueMs <= endMs; next = this.#timers[0]) {
      if (fired === TIMERS_MAX) throw new Error(`${TIMERS_MAX} timers fired and more are pending: pass limitMs`);
      this.#timers.shift();
      this.#elapsedMs = Math.max(this.#elapsedMs, next.dueMs);
      next.action();
      fired += 1;
      await this.settle();
      if (next.isPoll && isWanted()) await this.#skipPolls(endMs);
    }
    return fired;
  }

  /** Postpones all polls to shortly before the next thing that can happen. */
  async #skipPolls(endMs: number): Promise<void> {
    const otherMs = Math.min(endMs, this.#timers.find((timer) => !timer.isPoll)?.dueMs ?? endMs);
    const quietUntil = otherMs - this.#elapsedMs > 2 * POLL_LEAD_MS ? this.#quietUntil?.() : undefined;
    if (quietUntil === undefined) return;
    const skippedMs = Math.min(otherMs, (await quietUntil) - this.#offsetMs) - POLL_LEAD_MS - this.#elapsedMs;
    if (skippedMs < POLL_LEAD_MS || !Number.isFinite(skippedMs)) return;
    for (const timer of this.#timers) if (timer.isPoll) timer.dueMs += skippedMs;
    this.#timers.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    this.#elapsedMs += skippedMs;
  }

  async #turn(): Promise<void> {
    this.#isTurning = true;
    await hostTurn();
    const actions = this.#laterActions;
    this.#laterActions = [];
    this.#isTurning = false;
    for (const action of actions) action();
  }

  #remove(entry: Entry): void {
    const at = this.#placeOf(entry);
    if (this.#timers[at] === entry) this.#timers.splice(at, 1);
  }

  /** Returns the sorted insertion index for `entry`. */
  #placeOf(entry: Entry): number {
    let low = 0;
    let high = this.#timers.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const other = this.#timers[middle];
      if (other !== undefined && isBefore(other, entry)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * An invalid number would corrupt all later timestamps.
 * @throws RangeError
 */
function finite(value: unknown, name: string): number {
  if (typeof value === "number" && Number.isFinite(value)) return value;
  const shown = typeof value === "number" || typeof value === "string" ? value : typeof value;
  throw new RangeError(`${name} must be a number of milliseconds, not ${shown}`);
}

/** Returns the Unix ms of a time. @throws RangeError */
export function timestampOf(time: number | ExactTime, name: string): number {
  return finite(exactMs(time) ?? time, name);
}

function isBefore(a: Entry, b: Entry): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}
