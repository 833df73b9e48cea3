/**
 * Tracks whether another process has paused this worker with `pauseWorker`.
 *
 * A paused worker keeps sending heartbeats, because their replies are how it learns that it was resumed.
 */

import type { StartBuffer } from "./start-buffer.ts";
import type { WakeKeeper } from "./wake-keeper.ts";

/** The remote pause state of one worker. */
export class RemotePause {
  readonly #wake: WakeKeeper;
  readonly #buffer: StartBuffer;
  #isOn = false;

  constructor(wake: WakeKeeper, buffer: StartBuffer) {
    this.#wake = wake;
    this.#buffer = buffer;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Applies the state from a reply, if it has one, and returns whether it changed. A pause requeues unstarted jobs. */
  update(isPaused: boolean | undefined): boolean {
    if (isPaused === undefined || isPaused === this.#isOn) return false;
    this.#isOn = isPaused;
    if (isPaused) {
      this.#wake.disarm();
      this.#buffer.requeueAll();
    } else this.#wake.requestTurn();
    return true;
  }
}
