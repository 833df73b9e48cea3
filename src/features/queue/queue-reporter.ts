/** Emits a queue's local events, and logs the errors that have no listener. */

import type { Clock, Logger } from "../../core/engine/ports.ts";
import { Emitter } from "../../core/support/emitter.ts";
import { loggedHeadline } from "../../core/support/logged-error.ts";
import { isEchoMQError } from "../../protocol/errors.ts";

/** Local events of a queue. */
export interface LocalQueueEvents {
  /** A server or connection error occurred. The affected adds have been rejected. */
  error: [error: unknown];
  /** The queue has been closed. */
  closed: [];
}

const EVENT_NAMES = ["error", "closed"] as const satisfies readonly (keyof LocalQueueEvents)[];

/** Minimum interval between warnings with the same code. */
const WARN_EVERY_MS = 10_000;

/** The events and warnings of one queue. */
export class QueueReporter {
  readonly events: Emitter<LocalQueueEvents>;
  readonly #queue: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #warnedCode: string | undefined;
  #warnedAtMs = 0;

  constructor(queue: string, clock: Clock, logger: Logger) {
    this.#queue = queue;
    this.#clock = clock;
    this.#logger = logger;
    this.events = new Emitter(EVENT_NAMES, (error) => this.#warn("A queue listener threw", error));
  }

  /** Emits `error`, or logs the error if there is no listener. */
  report(error: unknown): void {
    if (!this.events.emit("error", error)) this.#warn(`Operation on queue ${this.#queue} failed`, error);
  }

  /** Throttled, so that an outage does not flood the log. */
  #warn(message: string, error: unknown): void {
    const code = isEchoMQError(error) ? error.code : "none";
    const nowMs = this.#clock.now();
    if (code === this.#warnedCode && Math.abs(nowMs - this.#warnedAtMs) < WARN_EVERY_MS) return;
    this.#warnedCode = code;
    this.#warnedAtMs = nowMs;
    this.#logger.warn(`${message}: ${loggedHeadline(error)}`, { queue: this.#queue, code });
  }
}
