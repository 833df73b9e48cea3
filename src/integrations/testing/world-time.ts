/**
 * Idle detection and automatic time advance. A world is idle when no handler is running and all remaining work waits
 * for a timer. `advance`, `drain` and `waitForState` move time only while it is idle, so handlers can do real I/O
 * without timeouts or leases expiring. The `patience` option bounds that wait.
 */

import { quote } from "../../protocol/quote.ts";
import { endsWithin } from "./host-ports.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { WorldRelays } from "./world-relays.ts";

/** Maximum rounds of work without time advancing, to detect jobs that add jobs forever. */
const ROUNDS_MAX = 100_000;

/** The equivalent limit for engine calls, since one round can make any number. */
const CALLS_MAX = 1_000_000;

/** Timers to fire between checks while nothing changes. Most are idle heartbeats, which cost less than a check. */
const TIMERS_BLIND_MAX = 500;

/** Timers have fractional delays, so the clock can end a rounding error short of a timestamp. */
const ROUNDING_MS = 0.001;

/** A job for which time stands still. */
export interface BusyJob {
  readonly queue: string;
  readonly id: string;
  /** If it may be waiting for virtual time: the real ms after which the world counts as idle. */
  readonly graceMs?: number | undefined;
}

/** What a world is doing. */
export interface WorldActivity {
  /** Grows with everything that may have changed a job. */
  readonly changes: number;
  runningJobs(): Promise<readonly BusyJob[]>;
}

export interface WorldTimeOptions {
  readonly clock: VirtualClock;
  readonly book: () => WorldActivity;
  readonly relays: Pick<WorldRelays, "round" | "pollNow" | "takeOver">;
  /** How long a running handler may show no activity, in real ms. */
  readonly patienceMs: number;
  /** Maximum engine calls without time advancing. Default 1,000,000. */
  readonly callsMax?: number;
  /** What to do about a handler that waits for time. The default is to call `clock.advance`. */
  readonly timeAdvice?: string;
}

export class WorldTime {
  readonly #options: WorldTimeOptions;
  #calls = 0;
  #onceCalled: (() => void)[] = [];
  #loads: Promise<unknown> | undefined;

  constructor(options: WorldTimeOptions) {
    this.#options = options;
  }

  /** Records an engine call. */
  readonly onCall = (): void => {
    this.#calls += 1;
    if (this.#onceCalled.length > 0) for (const notify of this.#onceCalled.splice(0)) notify();
  };

  /** Keeps the world from being idle while a sandbox loads. Its `startTimeout` bounds that, in real time. */
  onLoading(loading: Promise<void>): void {
    const loads = Promise.allSettled([this.#loads, loading]).then(() => {
      if (this.#loads === loads) this.#loads = undefined;
    });
    this.#loads = loads;
  }

  /**
   * Resolves when the world is idle or `isEnough` returns true.
   * @throws Error if a running handler shows no activity for longer than `patience`.
   */
  async rest(isEnough: () => boolean = () => false): Promise<void> {
    const { book, relays, patienceMs, callsMax = CALLS_MAX } = this.#options;
    const endless = this.#calls + callsMax;
    let polledAt: number | undefined;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      await this.#settle(callsMax, endless);
      if (isEnough()) return;
      if (this.#loads !== undefined) {
        await this.#loads;
        continue;
      }
      if (relays.round !== undefined) {
        if (await endsWithin(Promise.race([relays.round, this.#nextCall()]), patienceMs)) continue;
        throw new Error(stuckRelayText(patienceMs));
      }
      // The test, or a handler that has ended, may have committed rows to an outbox.
      const hasNews = polledAt !== book().changes;
      polledAt = book().changes;
      if (hasNews && relays.pollNow()) continue;
      const before = this.#calls;
      const [held] = await book().runningJobs();
      if (this.#calls !== before) continue;
      if (held === undefined) return;
      if (await endsWithin(this.#nextCall(), held.graceMs ?? patienceMs)) continue;
      if (held.graceMs !== undefined) return;
      throw new Error(stuckText(held, this.#options));
    }
    throw new Error(
      `still running after ${ROUNDS_MAX} rounds with no time passing: check for jobs that add jobs in a loop`,
    );
  }

  #nextCall(): Promise<void> {
    return new Promise((resolve) => void this.#onceCalled.push(resolve));
  }

  /** Runs all work that needs no timer. @throws Error if that exceeds the engine call limit. */
  async #settle(callsMax: number, endless: number): Promise<void> {
    const settled = this.#options.clock.settle().then(() => true);
    for (;;) {
      const called = new Promise<false>((resolve) => void this.#onceCalled.push(() => resolve(false)));
      if (await Promise.race([settled, called])) return;
      if (this.#calls < endless) continue;
      settled.catch(() => undefined);
      throw new Error(
        `still running after ${callsMax} calls with no time passing: check for jobs that add jobs in a loop`,
      );
    }
  }

  /**
   * Advances time until `isDone`, checked whenever the world is idle after a change. Returns whether that happened by
   * `limitAt`.
   */
  async moveUntil(isDone: () => boolean | Promise<boolean>, limit: MoveLimit): Promise<boolean> {
    const handBack = this.#options.relays.takeOver();
    try {
      return await this.#moveUntil(isDone, limit);
    } finally {
      handBack();
    }
  }

  async #moveUntil(isDone: () => boolean | Promise<boolean>, limit: MoveLimit): Promise<boolean> {
    const { clock, book, relays } = this.#options;
    for (;;) {
      await clock.still();
      if (limit.isThrottled === false) await clock.settle();
      else await this.rest(limit.isEnough);
      if (await isDone()) return true;
      await clock.still();
      if (limit.isEnough?.() === true) continue;
      const next = clock.nextDueAt;
      if (next === undefined || next > limit.limitAt) {
        if (limit.endsAtLimit !== true || limit.limitAt - clock.now() < ROUNDING_MS) return false;
      }
      const before = book().changes;
      let timers = 0;
      const isEnough = (): boolean => {
        timers += 1;
        const isRelaying = limit.isThrottled !== false && relays.round !== undefined;
        return timers > TIMERS_BLIND_MAX || book().changes !== before || isRelaying || limit.isEnough?.() === true;
      };
      await clock.advanceUntil(limit.limitAt, isEnough);
    }
  }
}

/** Limits on advancing time. */
export interface MoveLimit {
  readonly limitAt: number;
  /** Whether time moves on to `limitAt` after the last timer before it. Default false. */
  readonly endsAtLimit?: boolean;
  /** Stops waiting for the world to become idle; see {@link WorldTime.rest}. */
  readonly isEnough?: () => boolean;
  /** Whether to wait for running handlers before advancing. Default true; false during close. */
  readonly isThrottled?: boolean;
}

function stuckText({ id, queue }: BusyJob, options: WorldTimeOptions): string {
  const { patienceMs, timeAdvice = "If it waits for time or a Limiter, call clock.advance" } = options;
  return (
    `the handler of job ${id} of queue ${quote(queue)} is still running, and nothing has happened for ${patienceMs} ms; ` +
    `virtual time is stopped. ${timeAdvice}; if it waits for the test, ` +
    "unblock it first; if its work takes longer, raise the patience option"
  );
}

function stuckRelayText(patienceMs: number): string {
  return (
    `an OutboxRelay has waited for its database for ${patienceMs} ms; virtual time is stopped. ` +
    "If the test has a transaction open, end it first; if the database is that slow, raise the patience option"
  );
}
