/** Measures the stalls of this process with a recurring timer, which does not keep the process alive. */

import type { Clock, Timer } from "../engine/ports.ts";
import { canStall, timerTime } from "./timer-time.ts";

/** A stall lasts at least as long as the timer is late, and at most one interval longer. */
export class StallMeter {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #onCheck: (lateMs: number) => void;
  #timer: Timer | undefined;
  #dueAt = 0;

  /** @param onCheck receives the lateness of every check, and may stop the meter. */
  constructor(clock: Clock, intervalMs: number, onCheck: (lateMs: number) => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#onCheck = onCheck;
  }

  /** How overdue the next check is. Code that runs right after a stall, before any timer, sees the stall here. */
  get lateMs(): number {
    const lateMs = this.#timer === undefined ? 0 : Math.floor(timerTime(this.#clock) - this.#dueAt);
    return lateMs > 0 && canStall(this.#clock) ? lateMs : 0;
  }

  /** Idempotent. */
  start(): void {
    if (this.#timer !== undefined || !canStall(this.#clock)) return;
    this.#dueAt = timerTime(this.#clock) + this.#intervalMs;
    this.#timer = this.#clock.after(this.#intervalMs, () => this.check(), { background: true });
  }

  /** Runs the next check now, unless the meter is stopped. */
  check(): void {
    if (this.#timer === undefined) return;
    const { lateMs } = this;
    this.stop();
    this.start();
    this.#onCheck(lateMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
