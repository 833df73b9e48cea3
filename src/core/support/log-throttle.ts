/** Decides which repeated log lines to drop: each topic passes once per interval, up to a limit of topics. */

import type { Clock } from "../engine/ports.ts";

/** Tracks recently logged topics. */
export class LogThrottle {
  readonly #clock: Clock;
  readonly #topicsMax: number;
  readonly #intervalMs: number;
  readonly #loggedAt = new Map<string, number>();

  /** @param topicsMax the most distinct topics per interval. */
  constructor(clock: Clock, topicsMax = 5, intervalMs = 60_000) {
    this.#clock = clock;
    this.#topicsMax = topicsMax;
    this.#intervalMs = intervalMs;
  }

  /** Returns whether to log a topic now, and records it if so. */
  shouldLog(topic: string): boolean {
    const now = this.#clock.now();
    // A clock that moved back must not suppress logs.
    for (const [known, at] of this.#loggedAt) if (Math.abs(now - at) >= this.#intervalMs) this.#loggedAt.delete(known);
    if (this.#loggedAt.has(topic) || this.#loggedAt.size >= this.#topicsMax) return false;
    this.#loggedAt.set(topic, now);
    return true;
  }
}
