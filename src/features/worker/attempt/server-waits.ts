/**
 * Measures how long one run of a workflow waits for the server, so that its time limits can leave that out.
 *
 * EchoMQ's own commands can take longer than a job's timeout, as when they cancel many children. Another run would be
 * no faster, so the job would use up its attempts and die without its undos.
 */

import type { Clock } from "../../../core/engine/ports.ts";

/** A call that has only just begun counts as this long, so that a timeout looks again instead of firing. */
const OPEN_CALL_MS_MIN = 10;

/** The most that one run is excused, so that a handler which adds jobs in an endless loop still times out. */
const EXCUSED_MS_MAX = 3_600_000;

/** The time in which at least one of a run's calls was open. */
export class ServerWaits {
  readonly #clock: Clock;
  #openCalls = 0;
  #countedUntil = 0;
  #waitedMs = 0;
  #excusedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts the time until `call` settles. */
  count<Result>(call: Promise<Result>): Promise<Result> {
    this.#update();
    this.#openCalls += 1;
    return call.finally(() => {
      this.#update();
      this.#openCalls -= 1;
    });
  }

  /** Forgets the time so far. */
  reset(): void {
    this.#update();
    this.#waitedMs = 0;
  }

  /** Returns by how much to extend a limit of `limitMs` that has passed, and forgets the time so far. */
  excuse(limitMs: number): number {
    this.#update();
    const waitedMs = this.#openCalls > 0 ? Math.max(this.#waitedMs, OPEN_CALL_MS_MIN) : this.#waitedMs;
    const ms = Math.min(waitedMs, limitMs, EXCUSED_MS_MAX - this.#excusedMs);
    this.#waitedMs = 0;
    this.#excusedMs += ms;
    return ms;
  }

  #update(): void {
    const now = this.#clock.now();
    if (this.#openCalls > 0) this.#waitedMs += Math.max(0, now - this.#countedUntil);
    this.#countedUntil = now;
  }
}
