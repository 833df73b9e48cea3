/**
 * Adds up the results that one worker has stored with `keepResult`. No job accounts for them, so no scan finds them.
 */

import type { Clock } from "../../core/engine/ports.ts";

/** The precision of expiry times: ten seconds, or a hundredth of the time for which a result is kept. */
const PERIOD_MS_MIN = 10_000;
const PERIODS_PER_LIFETIME = 100;

/** The kept results of one worker. */
export class KeptResults {
  readonly #clock: Clock;
  /** Bytes by the time at which they have expired. */
  readonly #bytes = new Map<number, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(bytes: number, keepMs: number): void {
    // A power of two, so that jobs with different lifetimes share their periods.
    const periodMs = 2 ** Math.floor(Math.log2(Math.max(PERIOD_MS_MIN, keepMs / PERIODS_PER_LIFETIME)));
    const expiresAt = Math.ceil((this.#clock.now() + keepMs) / periodMs) * periodMs;
    this.#bytes.set(expiresAt, (this.#bytes.get(expiresAt) ?? 0) + bytes);
  }

  /** Returns the bytes that are still kept, and forgets the others. */
  count(): number {
    let total = 0;
    for (const [expiresAt, bytes] of this.#bytes) {
      if (expiresAt <= this.#clock.now()) this.#bytes.delete(expiresAt);
      else total += bytes;
    }
    return total;
  }
}
