/** Records when a worker last asked the server for work, for polling and for its health. All times are the client's. */

import type { Clock } from "../../../core/engine/ports.ts";

/** The request history of one worker. */
export class RequestTimes {
  /** The last TURN or sweep. */
  checkedAt = 0;
  /** The last request for work; 0 for never. Sweeps count unless a TURN is in flight, which they must not hide. */
  sentAt = 0;
  repliedAt = 0;
  readonly #clock: Clock;
  readonly #heartbeatMs: number;
  #isPolling = false;

  constructor(clock: Clock, heartbeatMs: number) {
    this.#clock = clock;
    this.#heartbeatMs = heartbeatMs;
  }

  /** Counts only polls after an idle period. On a busy worker, a poll may simply arrive before the wake-up signal. */
  notePoll(): void {
    this.#isPolling = this.#clock.now() - this.repliedAt >= this.#heartbeatMs / 2;
  }

  /** Returns whether the reply that just arrived was for a poll, so that its jobs came without a wake-up signal. */
  takePoll(): boolean {
    const wasPolling = this.#isPolling;
    this.#isPolling = false;
    return wasPolling;
  }
}
