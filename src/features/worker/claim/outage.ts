/**
 * Exponential backoff while the server is unavailable.
 *
 * Delays are capped at one second, so work resumes within two. Logs once per delay increase, then once a minute.
 */

import type { Clock, Logger, Timer } from "../../../core/engine/ports.ts";
import { loggedHeadline } from "../../../core/support/logged-error.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";

/** The initial retry delay in ms. It doubles after each failure. */
export const OUTAGE_DELAY_MS_MIN = 50;

/** The maximum retry delay in ms. */
export const OUTAGE_DELAY_MS_MAX = 1000;

/** Log interval once the delay is at its maximum. */
const LINE_EVERY_MS = 60_000;

/** Dependencies of {@link Outage}. */
export interface OutageOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The log prefix: `worker of queue "mail"`. */
  readonly subject: string;
  /** Called when the delay increases. Returns whether a listener received the error. */
  readonly onError: (error: unknown) => boolean;
  readonly onRetry: () => void;
}

/** The retry state of one worker. */
export class Outage {
  /** Set by the limits keeper from the start of an outage until the declared limits are known to be stored. */
  isHeld = false;
  readonly #options: OutageOptions;
  #timer: Timer | undefined;
  #delayMs = 0;
  #beganAt = 0;
  #loggedAt = 0;
  #lastError: unknown;

  constructor(options: OutageOptions) {
    this.#options = options;
  }

  /** Whether a backoff delay or a hold is blocking requests. */
  get isWaiting(): boolean {
    return this.#timer !== undefined || this.isHeld;
  }

  /** Whether the last request failed. */
  get isOn(): boolean {
    return this.#delayMs > 0;
  }

  /** The latest error; `undefined` outside an outage. */
  get lastError(): unknown {
    return this.#lastError;
  }

  /** Records a failure. Does not extend a running delay. */
  failed(error: unknown): void {
    this.#lastError = error;
    if (this.#timer !== undefined) return;
    const { clock } = this.#options;
    if (this.#delayMs === 0) this.#beganAt = clock.now();
    const longer = this.#delayMs < OUTAGE_DELAY_MS_MAX;
    this.#delayMs = Math.min(Math.max(this.#delayMs * 2, OUTAGE_DELAY_MS_MIN), OUTAGE_DELAY_MS_MAX);
    // A clock that moved back must not suppress the line.
    if (longer || Math.abs(clock.now() - this.#loggedAt) >= LINE_EVERY_MS) this.#report(error);
    this.#timer = clock.after(this.#delayMs, () => this.retryNow(), { background: true });
  }

  /** Skips the remaining delay, for example after the engine reconnects. */
  retryNow(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    this.#options.onRetry();
  }

  /** Ends the outage after a successful request. */
  ended(): void {
    if (this.#delayMs === 0) return;
    const lastedMs = this.#options.clock.now() - this.#beganAt;
    this.#forget();
    this.#options.logger.info(`${this.#options.subject}: the server is available again`, { afterMs: lastedMs });
  }

  stop(): void {
    this.#forget();
  }

  #forget(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#delayMs = 0;
    this.#lastError = undefined;
  }

  #report(error: unknown): void {
    const { clock, logger, subject, onError } = this.#options;
    this.#loggedAt = clock.now();
    if (onError(error)) return;
    const why = loggedHeadline(error);
    logger.warn(`${subject}: cannot claim jobs: ${why}`, {
      ...(isEchoMQError(error) ? { code: error.code } : {}),
      sinceMs: clock.now() - this.#beganAt,
      retryInMs: this.#delayMs,
    });
  }
}
