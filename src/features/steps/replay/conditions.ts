/**
 * Lets the engine's own async code wait for a state of its run. The run's loop checks the conditions between decisions.
 */

import type { Clock } from "../../../core/engine/ports.ts";

/** The conditions that are being waited for in one run. */
export class Conditions {
  readonly #clock: Clock;
  readonly #onChange: () => void;
  readonly #turns: (() => void)[] = [];
  readonly #waiters = new Set<{ readonly test: () => boolean; readonly end: (isMet: boolean) => void }>();

  /** `onChange` must make the loop call {@link Conditions.check}. */
  constructor(clock: Clock, onChange: () => void) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** Resolves to true once `test` holds, or to false after `ms`. */
  until(test: () => boolean, ms?: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isMet: boolean): void => {
        timer?.cancel();
        this.#waiters.delete(waiter);
        resolve(isMet);
      };
      const waiter = { test, end };
      const timer = ms === undefined ? undefined : this.#clock.after(ms, () => end(false), { background: true });
      this.#waiters.add(waiter);
      this.#onChange();
    });
  }

  /** Resolves in a pass of the loop in which no other code goes on, before any condition is checked. */
  ownTurn(): Promise<void> {
    return new Promise((resolve) => {
      this.#turns.push(resolve);
      this.#onChange();
    });
  }

  /** Has the conditions checked after a change that the loop does not see. */
  noteChange(): void {
    this.#onChange();
  }

  /** Ends the first wait whose condition holds. Returns whether there was one. */
  check(): boolean {
    if (this.#turns.length > 0) {
      this.#turns.shift()?.();
      return true;
    }
    for (const { test, end } of this.#waiters) {
      if (!test()) continue;
      end(true);
      return true;
    }
    return false;
  }
}
