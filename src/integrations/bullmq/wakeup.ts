/** Lets callers wait for a signal with a timeout. A signal without a waiter is kept for the next caller. */

import type { Clock } from "../../core/engine/ports.ts";

export class Wakeup {
  readonly #clock: Clock;
  readonly #waiters = new Set<() => void>();
  #isSet = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly signal = (): void => {
    this.#isSet = this.#waiters.size === 0;
    for (const wake of this.#waiters) wake();
  };

  /** Calls `arm` if it has to wait. Returns false after the timeout. */
  async wait(ms: number, arm: () => void): Promise<boolean> {
    if (this.#isSet) {
      this.#isSet = false;
      return true;
    }
    return await new Promise((resolve) => {
      const end = (isSignalled = true) => {
        timer.cancel();
        this.#waiters.delete(end);
        resolve(isSignalled);
      };
      const timer = this.#clock.after(ms, () => end(false));
      this.#waiters.add(end);
      arm();
    });
  }
}
