/**
 * Follows the outbox relays of a world.
 *
 * While the world moves time, it makes them read their tables whenever something has happened, and their own polls are
 * off: a day has 1.7 million of those. The polls are on again for a test that moves the clock by itself.
 */

import type { Clock, Timer } from "../../core/engine/ports.ts";
import type { RelayWatch } from "../../core/engine/relay-ports.ts";
import { realTimers } from "./host-ports.ts";

interface Poll {
  readonly ms: number;
  readonly action: () => void;
  timer: Timer | undefined;
}

export class WorldRelays implements RelayWatch {
  readonly idle: RelayWatch["idle"] = { after: (ms, action) => this.#addPoll(ms, action) };
  readonly unfinished: RelayWatch["unfinished"] = { after: (ms, action) => this.#addRetry(ms, action) };
  readonly locked: RelayWatch["locked"] = realTimers;
  readonly #clock: Clock;
  readonly #isAway: () => boolean;
  readonly #polls = new Set<Poll>();
  readonly #retries = new Set<Timer>();
  readonly #rounds = new Set<Promise<unknown>>();
  #driverCount = 0;

  /** @param isAway whether the store is unreachable. A relay then waits for time, and not for its database. */
  constructor(clock: Clock, isAway: () => boolean) {
    this.#clock = clock;
    this.#isAway = isAway;
  }

  /** A round for which time must stand still. It never rejects. */
  get round(): Promise<unknown> | undefined {
    return this.#isAway() ? undefined : this.#rounds.values().next().value;
  }

  /** Whether a relay has rows that it will send once some time has passed. */
  get needsTime(): boolean {
    return this.#retries.size > 0 && !this.#isAway();
  }

  onRound(round: Promise<unknown>): void {
    const ended: Promise<unknown> = Promise.allSettled([round]).then(() => this.#rounds.delete(ended));
    this.#rounds.add(ended);
  }

  /** Makes the idle relays read their tables. Returns whether there were any. */
  pollNow(): boolean {
    const polls = [...this.#polls];
    for (const poll of polls) this.#fire(poll);
    return polls.length > 0;
  }

  /** Turns the relays' own polls off. Returns a function that turns them on again. */
  takeOver(): () => void {
    this.#driverCount += 1;
    for (const { timer } of this.#polls) timer?.cancel();
    return () => {
      this.#driverCount -= 1;
      for (const poll of this.#polls) this.#arm(poll);
    };
  }

  #addPoll(ms: number, action: () => void): Timer {
    const poll: Poll = { ms, action, timer: undefined };
    this.#polls.add(poll);
    this.#arm(poll);
    return { cancel: () => this.#remove(poll) };
  }

  #arm(poll: Poll): void {
    if (this.#driverCount === 0) poll.timer = this.#clock.after(poll.ms, () => this.#fire(poll));
  }

  #fire(poll: Poll): void {
    this.#remove(poll);
    poll.action();
  }

  #remove(poll: Poll): void {
    poll.timer?.cancel();
    this.#polls.delete(poll);
  }

  #addRetry(ms: number, action: () => void): Timer {
    const timer = this.#clock.after(ms, () => {
      this.#retries.delete(timer);
      action();
    });
    this.#retries.add(timer);
    return {
      cancel: () => {
        this.#retries.delete(timer);
        timer.cancel();
      },
    };
  }
}
