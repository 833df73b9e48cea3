/**
 * Lets a completion wait briefly for the next TURN, like a delayed ACK in TCP.
 *
 * Under steady traffic a claim is about to be sent anyway, and sharing it saves one of a job's three calls. The caller
 * delays only while nothing waits for the job's slot, so throughput does not change.
 */

import type { Clock, Timer } from "../../../core/engine/ports.ts";
import type { Attempt } from "../attempt.ts";

/** The longest delay, in ms. */
export const ACK_DELAY_MS_MAX = 5;

/** A job's run time is at least this many times its delay, which bounds the added latency and the risk of a rerun. */
const RUN_TIME_FACTOR = 2;

/** Another claim is expected soon if a job arrived within this many ms. */
const STEADY_MS = 20;

/** The delay of one worker's pending completions. */
export class AckDelay {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  #timer: Timer | undefined;
  #endsAt = 0;
  #arrivedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = () => {
      this.#timer = undefined;
      onEnd();
    };
  }

  get isOn(): boolean {
    return this.#timer !== undefined;
  }

  /** Records that a wake token brought a job. A queue at its concurrency limit sends none, so it is never delayed. */
  noteArrival(now: number): void {
    this.#arrivedAt = now;
  }

  /** Delays a settlement if it is a completion outside a lane and jobs keep arriving. Returns whether it did. */
  add({ op, claimed, runMs, startedAt }: Attempt): boolean {
    if ((op !== "c" && op !== "r") || claimed.lane !== "") return false;
    const now = startedAt + runMs;
    const delayMs = Math.min(Math.floor(runMs / RUN_TIME_FACTOR), ACK_DELAY_MS_MAX);
    if (delayMs <= 0 || now - this.#arrivedAt >= Math.min(runMs, STEADY_MS)) return false;
    if (this.#timer !== undefined) return this.#endsAt <= now + delayMs;
    this.#endsAt = now + delayMs;
    this.#timer = this.#clock.after(delayMs, this.#onEnd);
    return true;
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
