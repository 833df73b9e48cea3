/**
 * After a stall, makes calls wait until this process has read its sockets. Timers and the blocking code itself run
 * first. The announcement of a failover may be waiting unread, and the old primary would discard what they write.
 */

import type { Ports } from "../../../core/engine/ports.ts";
import { StallMeter } from "../../../core/support/stall-meter.ts";

/** Together, these notice a stall of 100 ms, which is about the least time from an announcement to the promotion. */
const CHECK_MS = 70;
const LATE_MS = 30;

/** The gate of one connection. */
export class InputGate {
  readonly #ports: Ports;
  readonly #meter: StallMeter;
  #isClosed = false;
  #resume: (() => void) | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#meter = new StallMeter(ports.clock, CHECK_MS, (lateMs) => this.#closeIfLate(lateMs));
    this.#meter.start();
  }

  /** Returns whether a call must wait. If so, the latest `resume` is called when the gate opens. */
  holds(resume: () => void): boolean {
    this.#closeIfLate(this.#meter.lateMs);
    if (this.#isClosed) this.#resume = resume;
    return this.#isClosed;
  }

  stop(): void {
    this.#meter.stop();
  }

  #closeIfLate(lateMs: number): void {
    if (lateMs < LATE_MS || this.#isClosed) return;
    this.#isClosed = true;
    // Sockets are certain to be read only between two calls of `later`.
    this.#ports.later(() => this.#ports.later(() => this.#open()));
  }

  #open(): void {
    // This forgets a stall during the wait, because a process in which every turn is slow must still send.
    this.#meter.check();
    this.#isClosed = false;
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
  }
}
