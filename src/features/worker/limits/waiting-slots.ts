/** Counts the jobs of a worker that may wait in place for a permit, so that they leave a slot for other work. */

import type { SlotNeed } from "../../permits/limiter-host.ts";
import type { Attempt } from "../attempt/attempt.ts";

export class WaitingSlots {
  /** How many calls of each attempt need its slot. Bounded by the worker's concurrency. */
  readonly #uses = new Map<Attempt, number>();

  /** Returns whether the attempt may wait. A worker with a single slot has none to keep free. */
  take(attempt: Attempt, slots: number, need: SlotNeed): boolean {
    const uses = this.#uses;
    const isFull = () => need === "optional" && !uses.has(attempt) && uses.size >= Math.max(1, slots - 1);
    if (isFull()) for (const other of uses.keys()) if (other.phase !== "running") uses.delete(other);
    if (isFull()) return false;
    uses.set(attempt, (uses.get(attempt) ?? 0) + 1);
    return true;
  }

  release(attempt: Attempt): void {
    const left = (this.#uses.get(attempt) ?? 0) - 1;
    if (left > 0) this.#uses.set(attempt, left);
    else this.#uses.delete(attempt);
  }
}
