/**
 * Chooses how many jobs a worker prefetches.
 *
 * Prefetch saves round trips but can leave a job behind a slow one while another worker idles. The size shrinks until
 * jobs would start within {@link HOLD_MS_MAX}; jobs that wait longer are requeued. The server denies prefetch where it
 * would change a result (docs/protocol/prefetch.md).
 */

import { PREFETCH_MAX } from "../../../core/support/defaults.ts";
import { PREFETCH_WINDOW_MS } from "../../admin/prefetch-recall.ts";
import type { PrefetchState } from "../../command/turn-call.ts";

/** Maximum time that a leased job may wait for its handler, in ms. */
export const HOLD_MS_MAX = 5;

/**
 * Prefetched jobs per concurrency slot. Larger TURNs cost less per job. From concurrency 5, this also takes the lease
 * set past `zset-max-listpack-entries` (128). Below that, inserts are linear and took a third of the native module's
 * time per job (`npm run bench -- --row process-10`).
 */
const AHEAD_PER_RUNNING = 25;

/** How long the event loop may be blocked before prefetched jobs count as out of date, in ms. */
const STALL_MS_MAX = 20;

/** Weight of the newest run in the moving average. */
const WEIGHT = 0.1;

/** Floor for the average, because clocks have millisecond resolution. */
const AVERAGE_MS_MIN = 0.05;

/** Derives the prefetch size from handler run times. */
export class PrefetchSizer {
  readonly #most: number;
  /** Moving average of handler run time in ms; infinite until the first run finishes. */
  #averageMs = Number.POSITIVE_INFINITY;
  /** Moving average of a TURN's round trip in ms. */
  #roundTripMs = 0;
  #state: PrefetchState = "granted";

  /** @param most the maximum size; 0 disables prefetch. */
  constructor(most: number) {
    this.#most = most;
  }

  get isEnabled(): boolean {
    return this.#most > 0;
  }

  get averageMs(): number {
    return this.#averageMs;
  }

  /** Records a handler's run time. */
  note(runMs: number): void {
    if (this.#averageMs === Number.POSITIVE_INFINITY) this.#averageMs = runMs;
    else this.#averageMs += (runMs - this.#averageMs) * WEIGHT;
  }

  /** How long after sending a TURN the jobs that it prefetches may still start, in ms. */
  get windowMs(): number {
    return Math.min(2 * this.#roundTripMs + STALL_MS_MAX, PREFETCH_WINDOW_MS);
  }

  /** Records the server's decision in the reply to a TURN, and how long the reply took. */
  noteReply(state: PrefetchState, roundTripMs: number): void {
    this.#state = state;
    this.#roundTripMs += (Math.min(Math.max(0, roundTripMs), PREFETCH_WINDOW_MS) - this.#roundTripMs) * WEIGHT;
  }

  /** Disables prefetch until handlers are fast again. */
  tooSlow(): void {
    this.#averageMs = Math.max(this.#averageMs === Number.POSITIVE_INFINITY ? 0 : this.#averageMs, 2 * HOLD_MS_MAX);
  }

  /** The number of jobs to prefetch. */
  size(concurrency: number): number {
    if (this.#most === 0 || this.#averageMs >= HOLD_MS_MAX) return 0;
    // Over a very slow link, prefetched jobs would be out of date when they arrive.
    if (this.#state === "denied" || this.windowMs === PREFETCH_WINDOW_MS) return 0;
    // One job is enough to find out when prefetch works again.
    if (this.#state === "blocked") return 1;
    const wanted = Math.min(AHEAD_PER_RUNNING * concurrency, PREFETCH_MAX, this.#most);
    const startable = Math.floor((concurrency * HOLD_MS_MAX) / Math.max(this.#averageMs, AVERAGE_MS_MIN));
    return Math.min(wanted, startable);
  }
}
