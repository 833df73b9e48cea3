/**
 * Chooses how many jobs a worker prefetches: about as many as its slots can start within its window.
 *
 * Prefetch saves round trips but can leave a job behind a slow one while another worker idles, so jobs that wait too
 * long are requeued. The server denies prefetch where it would change a result (docs/protocol/prefetch.md).
 *
 * Quick handlers finish within that time, so every slot counts. With slower ones, what matters is how often any of the
 * running handlers finishes: 20 handlers of 20 ms free a slot every millisecond. That is only an estimate, which fails
 * if they all finish together. The size therefore grows slowly, and starts again at 0 when a job has waited too long.
 *
 * The window is {@link START_MS}. If too few slots free in that time to share a call, it is a long one, and so is the
 * delay of those jobs' completions. The server gives a long window only jobs that nothing waits for. While it has
 * none, the worker uses the short one.
 */

import { PREFETCH_MAX } from "../../../core/support/defaults.ts";
import { PREFETCH_WINDOW_MS } from "../../../protocol/shared-values.ts";
import type { PrefetchState } from "../../command/turn-call.ts";

/** The short window: the ms in which prefetched jobs are expected to start. Handlers that take less are quick. */
export const START_MS = 5;

/** A long window is the time in which this many slots free, but at most a share of a run, and at most so many ms. */
const SHARING_JOBS = 5;
const RUN_SHARE_MAX = 0.25;
const LONG_WINDOW_MS_MAX = 50;

/** A job may wait this many windows for a slow handler to finish. They finish at random, so some waits are long. */
const HOLD_WINDOWS = 3;

/**
 * Prefetched jobs per concurrency slot. Larger TURNs cost less per job. From concurrency 5, this also takes the lease
 * set past `zset-max-listpack-entries` (128). Below that, inserts are linear and took a third of the native module's
 * time per job (`npm run bench -- --row process-10`).
 */
const AHEAD_PER_RUNNING = 25;

/** Slow handlers earn one prefetched job for this many runs, so at most one job in so many is requeued. */
const RUNS_PER_JOB = 20;

/** The most runs of slow handlers between two requests for prefetch that bring no job. */
const RETRY_RUNS_MAX = 63;

/**
 * Beside a listener or limit, prefetch stops if more slots than this free within {@link START_MS}. So many jobs share
 * their calls anyway, and reporting each start to listeners would cost more than larger calls save.
 */
const EXTENDED_MAX = 32;

/** How long the event loop may be blocked before prefetched jobs count as out of date, in ms. */
const STALL_MS_MAX = 20;

/** Weight of the newest run in the moving average. */
const WEIGHT = 0.1;

/** Floor for the average, because clocks have millisecond resolution. */
const AVERAGE_MS_MIN = 0.05;

/** Spaces out the requests for prefetch that bring no job. */
class RequestBackoff {
  /** The length of the current pause in runs, and how much of it is left. */
  #runs = 0;
  #runsLeft = 0;

  get isWaiting(): boolean {
    return this.#runsLeft > 0;
  }

  noteRun(): void {
    if (this.#runsLeft > 0) this.#runsLeft -= 1;
  }

  noteRequest(hasPrefetched: boolean): void {
    this.#runs = hasPrefetched ? 0 : Math.min(2 * this.#runs + 1, RETRY_RUNS_MAX);
    this.#runsLeft = this.#runs;
  }
}

/** Derives the prefetch size from handler run times. */
export class PrefetchSizer {
  /** Moving average of handler run time in ms; infinite until the first run finishes. */
  averageMs: number = Number.POSITIVE_INFINITY;
  readonly #most: number;
  /** Moving average of a TURN's round trip in ms. */
  #roundTripMs = 0;
  #state: PrefetchState = "granted";
  /** The runs since prefetch last failed. */
  #runs = 0;
  readonly #shortBackoff = new RequestBackoff();
  readonly #longBackoff = new RequestBackoff();

  /** @param most the maximum size; 0 disables prefetch. */
  constructor(most: number) {
    this.#most = most;
  }

  get isEnabled(): boolean {
    return this.#most > 0;
  }

  get isQuick(): boolean {
    return this.averageMs < START_MS;
  }

  /** Whether the queue uses a feature that denies prefetch to a TURN without an `i` run. */
  get isDenied(): boolean {
    return this.#state === "denied";
  }

  /** How long a leased job may wait for its handler before it is requeued, in ms. */
  holdMs(longWindowMs: number): number {
    return this.isQuick ? START_MS : HOLD_WINDOWS * Math.max(START_MS, longWindowMs);
  }

  /** The window of the next request in ms if it is a long one; otherwise 0. */
  longWindowMs(concurrency: number): number {
    const sharedMs = Math.floor(this.averageMs * Math.min(SHARING_JOBS / concurrency, RUN_SHARE_MAX));
    return sharedMs <= START_MS || this.#longBackoff.isWaiting ? 0 : Math.min(sharedMs, LONG_WINDOW_MS_MAX);
  }

  /** Records a handler's run time. */
  note(runMs: number): void {
    if (this.averageMs === Number.POSITIVE_INFINITY) this.averageMs = runMs;
    else this.averageMs += (runMs - this.averageMs) * WEIGHT;
    if (this.#runs < PREFETCH_MAX * RUNS_PER_JOB) this.#runs += 1;
    this.#shortBackoff.noteRun();
    this.#longBackoff.noteRun();
  }

  /** How long after sending a TURN the jobs that it prefetches may still start, in ms. */
  startLimitMs(longWindowMs: number): number {
    return Math.min(2 * this.#roundTripMs + Math.max(STALL_MS_MAX, HOLD_WINDOWS * longWindowMs), PREFETCH_WINDOW_MS);
  }

  /** Records how long the reply to a TURN took. */
  noteRoundTrip(ms: number): void {
    this.#roundTripMs += (Math.min(Math.max(0, ms), PREFETCH_WINDOW_MS) - this.#roundTripMs) * WEIGHT;
  }

  /** Records the server's decision in the reply to a TURN without an `i` run. */
  noteState(state: PrefetchState): void {
    this.#state = state;
  }

  /** Records whether a request for prefetch brought a job. Slow handlers ask less often while none does. */
  noteRequest({ isLong, hasPrefetched }: { readonly isLong: boolean; readonly hasPrefetched: boolean }): void {
    (isLong ? this.#longBackoff : this.#shortBackoff).noteRequest(hasPrefetched);
  }

  /** Disables prefetch until handlers are quick again, or have earned it anew. */
  tooSlow(): void {
    this.averageMs = Math.max(this.averageMs === Number.POSITIVE_INFINITY ? 0 : this.averageMs, 2 * START_MS);
    this.#runs = 0;
  }

  /** The number of jobs to prefetch. `busy` is the number of slots in use while jobs are known to wait, or else 0. */
  size(concurrency: number, busy: number): number {
    // Over a very slow link, prefetched jobs would be out of date when they arrive.
    if (this.#most === 0 || this.startLimitMs(0) === PREFETCH_WINDOW_MS) return 0;
    const size = this.isQuick ? this.#quickSize(concurrency) : this.#slowSize(busy, this.longWindowMs(concurrency));
    return Math.min(size, PREFETCH_MAX, this.#most);
  }

  #quickSize(concurrency: number): number {
    if (this.#state === "denied") return 0;
    // One job is enough to find out when prefetch works again.
    if (this.#state === "blocked") return 1;
    const startable = Math.floor((concurrency * START_MS) / Math.max(this.averageMs, AVERAGE_MS_MIN));
    return Math.min(AHEAD_PER_RUNNING * concurrency, startable);
  }

  #slowSize(busy: number, longWindowMs: number): number {
    const expected = (busy * Math.max(START_MS, longWindowMs)) / this.averageMs;
    if (expected < 1 || (longWindowMs === 0 && this.#shortBackoff.isWaiting)) return 0;
    if (this.isDenied && expected > EXTENDED_MAX) return 0;
    // The number of slots that free varies by about its square root. Running out early would cost an extra TURN.
    const wanted = expected < 2 ? 1 : Math.floor(expected + Math.sqrt(expected));
    return Math.min(wanted, Math.floor(this.#runs / RUNS_PER_JOB));
  }
}
