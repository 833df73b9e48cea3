/**
 * Throttles lost-lease warnings, because a frozen process can lose thousands at once.
 *
 * The first few in ten seconds are logged individually, the others as a count. Events are not throttled.
 */

import type { Clock, Logger, Timer } from "../../../core/engine/ports.ts";

/** Maximum lost leases logged individually per {@link LOST_LINES_MS}. */
const LOST_NAMED_MAX = 5;

/** The summary interval in ms. */
const LOST_LINES_MS = 10_000;

/** Dependencies of {@link LostLeaseLog}. */
export interface LostLeaseLogOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The log prefix: `worker of queue "mail"`. */
  readonly subject: string;
}

/** The log of one worker's lost leases. */
export class LostLeaseLog {
  readonly #options: LostLeaseLogOptions;
  /** Leases lost since the last summary. */
  #count = 0;
  #timer: Timer | undefined;

  constructor(options: LostLeaseLogOptions) {
    this.#options = options;
  }

  note(id: string, why: string): void {
    const { clock, logger, subject } = this.#options;
    this.#count += 1;
    if (this.#count <= LOST_NAMED_MAX) logger.warn(`${subject}: the lease of job ${id} was lost: ${why}`);
    if (this.#count === 1) this.#timer = clock.after(LOST_LINES_MS, () => this.#sumUp(), { background: true });
  }

  /** Flushes the summary and stops the timer. */
  stop(): void {
    this.#timer?.cancel();
    this.#sumUp();
  }

  #sumUp(): void {
    const { logger, subject } = this.#options;
    const unnamed = this.#count - LOST_NAMED_MAX;
    this.#count = 0;
    if (unnamed > 0) logger.warn(`${subject}: the leases of ${unnamed} more jobs were lost`);
  }
}
