/**
 * Yields to the event loop during bursts of operations.
 *
 * In-memory operations never wait for I/O, so a fast worker would starve timers, requests and signals until its backlog
 * was empty. After a few milliseconds without a loop turn, replies are held until the next one. A reply count limit
 * covers frozen clocks, where an endless chain of jobs would otherwise block the test runner's timeout.
 *
 * Invariant: replies keep their order.
 */

import type { Ports } from "../../core/engine/ports.ts";

/** How long operations may delay a requested loop turn before replies are held. */
export const YIELD_AFTER_MS = 3;
/** Minimum time since the last turn before requesting another. Limits the overhead. */
export const POLL_MS = 1;
/** Reply limit for frozen clocks. Real time reaches the 3 ms limit first. */
export const YIELD_AFTER_REPLIES = 1000;

export class EventLoopYield {
  readonly #ports: Pick<Ports, "clock" | "later">;
  /** Time of the last observed event loop turn. */
  #turnedAt = Number.NEGATIVE_INFINITY;
  /** When the pending turn was requested; `undefined` if there is none. */
  #waitsSince: number | undefined;
  /** Replies passed through since the last turn or request. */
  #replies = 0;
  /** Callbacks that release the held replies. */
  #held: (() => void)[] = [];

  constructor(ports: Pick<Ports, "clock" | "later">) {
    this.#ports = ports;
  }

  /** Whether the current reply must wait for a loop turn. */
  mustHold(): boolean {
    this.#replies += 1;
    if (this.#held.length > 0) return true;
    const now = this.#ports.clock.now();
    if (this.#waitsSince !== undefined) return this.#isLong(now - this.#waitsSince, YIELD_AFTER_MS);
    if (this.#isLong(now - this.#turnedAt, POLL_MS)) this.#await(now);
    return false;
  }

  /** Calls `give` after the next turn. */
  hold(give: () => void): void {
    this.#held.push(give);
  }

  #isLong(passedMs: number, ms: number): boolean {
    // A clock that was set back counts as well.
    return Math.abs(passedMs) >= ms || this.#replies > YIELD_AFTER_REPLIES;
  }

  #await(now: number): void {
    this.#waitsSince = now;
    this.#replies = 0;
    this.#ports.later(() => {
      const held = this.#held;
      this.#held = [];
      this.#turnedAt = this.#ports.clock.now();
      this.#waitsSince = undefined;
      this.#replies = 0;
      for (const give of held) give();
    });
  }
}
