/**
 * Makes calls wait until this process has read its sockets. After a stall, timers and the blocking code itself run
 * first. The announcement of a failover may be waiting unread, and the old primary would discard what they write.
 */

import type { Ports } from "../../../core/engine/ports.ts";
import { canStall, timerTime } from "../../../core/support/timer-time.ts";

/** How long a read counts as recent, in ms. A promotion comes about twice as long after its announcement. */
const RECENT_MS = 50;

/** A process in which every turn of the event loop is slow must still send. */
const READS_MAX = 2;

/** The gate of one connection. */
export class InputGate {
  readonly #ports: Ports;
  #readAt = Number.NEGATIVE_INFINITY;
  #isReading = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Returns whether a call must wait. The first call that does has its `resume` called when the gate opens. */
  holds(resume: () => void): boolean {
    if (this.#isReading) return true;
    if (this.#isRecent(this.#readAt) || !canStall(this.#ports.clock)) return false;
    this.#isReading = true;
    // Sockets are certain to be read only between two calls of `later`.
    this.#ports.later(() => this.#read(resume, 1));
    return true;
  }

  #read(resume: () => void, count: number): void {
    const { clock } = this.#ports;
    const startedAt = timerTime(clock);
    this.#ports.later(() => {
      if (!this.#isRecent(startedAt) && count < READS_MAX) return this.#read(resume, count + 1);
      this.#readAt = timerTime(clock);
      this.#isReading = false;
      resume();
    });
  }

  #isRecent(at: number): boolean {
    return timerTime(this.#ports.clock) - at < RECENT_MS;
  }
}
