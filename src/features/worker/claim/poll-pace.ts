/**
 * Slows an idle worker's polling, because some services bill per request (docs/operate/tuning.md, "Idle workers").
 *
 * Polling is only a fallback for wake-up signals. The worker polls every heartbeat when signals may be missing or a
 * deadline has passed, and otherwise at the idle interval.
 */

import type { Clock } from "../../../core/engine/ports.ts";

/** The maximum idle interval in ms. It is shorter than the idle time after which a connection sends a `PING`. */
const IDLE_MS_MAX = 6000;

/** Idle polls per lease. Every second one is a sweep, which therefore sees each lease before it can expire. */
const POLLS_PER_LEASE = 5;

/** How long polling stays fast after work appeared without a signal, in ms. */
const ALERT_MS = 60_000;

/** The idle polling interval of a worker whose `heartbeatInterval` is not set. */
export function idleIntervalMs(heartbeatMs: number, leaseMs: number): number {
  return Math.max(heartbeatMs, Math.min(IDLE_MS_MAX, Math.floor(leaseMs / POLLS_PER_LEASE)));
}

/** Dependencies of {@link PollPace}. */
export interface PollPaceOptions {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  /** Equal to `heartbeatMs` if the worker never slows down. */
  readonly idleMs: number;
  /** Whether the worker has no job, its requests succeed, and signals reach it. */
  readonly isIdle: () => boolean;
}

/** The polling interval of one worker. */
export class PollPace {
  readonly #options: PollPaceOptions;
  #alertAt = Number.NEGATIVE_INFINITY;
  #deadlineAt = Number.NEGATIVE_INFINITY;
  #slowAt = Number.NEGATIVE_INFINITY;

  constructor(options: PollPaceOptions) {
    this.#options = options;
  }

  /** How far ahead a sweep looks for deadlines: beyond the next sweep. 0 if the worker never slows down. */
  get horizonMs(): number {
    const { heartbeatMs, idleMs } = this.#options;
    return idleMs > heartbeatMs ? 3 * idleMs : 0;
  }

  /** The longest recent polling interval. A gap of this length between replies is healthy. */
  get recentIntervalMs(): number {
    const { clock, heartbeatMs, idleMs } = this.#options;
    return clock.now() - this.#slowAt <= idleMs ? idleMs : heartbeatMs;
  }

  /** Computes the current polling interval. */
  intervalMs(): number {
    const { clock, heartbeatMs, idleMs, isIdle } = this.#options;
    const now = clock.now();
    if (now >= this.#deadlineAt || now - this.#alertAt < ALERT_MS || !isIdle()) return heartbeatMs;
    this.#slowAt = now;
    return idleMs;
  }

  /** Speeds up polling after a job arrived without a wake-up signal, because more may follow. */
  alert(): void {
    this.#alertAt = this.#options.clock.now();
  }

  /** A sweep found that nothing needs attention for `ms`. */
  quietFor(ms: number): void {
    this.#deadlineAt = this.#options.clock.now() + ms;
  }
}
