/**
 * Lets a completion wait briefly for the next TURN, like a delayed ACK in TCP.
 *
 * Under steady traffic a claim is about to be sent anyway, and sharing it saves one of a job's three calls. The caller
 * delays only while nothing waits for the job's slot, so throughput does not change.
 */

import type { Clock, Timer } from "../../../core/engine/ports.ts";
import type { LocalWorker, SharedTraffic } from "../../job/local-workers.ts";
import type { Attempt } from "../attempt.ts";

/** The longest delay, in ms. */
export const ACK_DELAY_MS_MAX = 5;

/** A job's run time is at least this many times its delay, which bounds the added latency and the risk of a rerun. */
const RUN_TIME_FACTOR = 2;

/** Another claim is expected soon if a job arrived within this many ms. */
const STEADY_MS = 20;

/** The delay of one worker's pending completions. */
export class AckDelay {
  /** Nothing is delayed without it. */
  traffic: SharedTraffic | undefined;
  readonly #clock: Clock;
  readonly #worker: LocalWorker;
  readonly #onEnd: () => void;
  #timer: Timer | undefined;
  #endsAt = 0;

  constructor(clock: Clock, worker: LocalWorker, onEnd: () => void) {
    this.#clock = clock;
    this.#worker = worker;
    this.#onEnd = () => {
      this.cancel();
      onEnd();
    };
  }

  get isOn(): boolean {
    return this.#timer !== undefined;
  }

  /** Records that a wake token brought a job. A queue at its concurrency limit sends none, so it is never delayed. */
  noteArrival(now: number): void {
    if (this.traffic !== undefined) this.traffic.arrivedAt = now;
  }

  /** Delays a settlement if it is a completion outside a lane and jobs keep arriving. Returns whether it did. */
  add({ op, claimed, runMs, startedAt }: Attempt): boolean {
    const { traffic } = this;
    if (traffic === undefined || (op !== "c" && op !== "r") || claimed.lane !== "") return false;
    const now = startedAt + runMs;
    const delayMs = Math.min(Math.floor(runMs / RUN_TIME_FACTOR), ACK_DELAY_MS_MAX);
    if (delayMs <= 0 || now - traffic.arrivedAt >= Math.min(runMs, STEADY_MS)) return false;
    if (this.#timer !== undefined) return this.#endsAt <= now + delayMs;
    this.#endsAt = now + delayMs;
    this.#timer = this.#clock.after(delayMs, this.#onEnd);
    traffic.delaying.add(this.#worker);
    return true;
  }

  cancel(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    this.traffic?.delaying.delete(this.#worker);
  }
}
