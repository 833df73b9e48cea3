/**
 * Slows an idle worker's polling, because some services bill per request (docs/guide/workers.md#idle-workers).
 *
 * Polling is only a fallback for wake-up signals. The worker polls every heartbeat when signals may be missing or a
 * deadline has passed, and otherwise at the idle interval.
 */

import type { WorkerBase } from "../worker-base.ts";
import type { Outage } from "./outage.ts";
import type { WakeKeeper } from "./wake-keeper.ts";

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

/** The parts that {@link PollPace} reads. */
interface PacePeers extends WorkerBase {
  readonly outage: Outage;
  readonly wake: Readonly<WakeKeeper>;
}

/** The polling interval of one worker. */
export class PollPace {
  readonly #worker: PacePeers;
  #alertAt = Number.NEGATIVE_INFINITY;
  #deadlineAt = Number.NEGATIVE_INFINITY;
  #slowAt = Number.NEGATIVE_INFINITY;

  constructor(worker: PacePeers) {
    this.#worker = worker;
  }

  /** How far ahead a sweep looks for deadlines: beyond the next sweep. 0 if the worker never slows down. */
  get horizonMs(): number {
    const { heartbeatMs, idleMs } = this.#worker.settings;
    return idleMs > heartbeatMs ? 3 * idleMs : 0;
  }

  /** The longest recent polling interval. A gap of this length between replies is healthy. */
  get recentIntervalMs(): number {
    const { heartbeatMs, idleMs } = this.#worker.settings;
    return this.#worker.clock.now() - this.#slowAt <= idleMs ? idleMs : heartbeatMs;
  }

  /** Computes the current polling interval. */
  intervalMs(): number {
    const { clock, settings, leased, outage, wake } = this.#worker;
    const now = clock.now();
    // An idle worker has no job, and can rely on wake-up signals to learn of one.
    const isIdle = leased.size === 0 && !outage.isOn && wake.isConnected;
    if (now >= this.#deadlineAt || now - this.#alertAt < ALERT_MS || !isIdle) return settings.heartbeatMs;
    this.#slowAt = now;
    return settings.idleMs;
  }

  /** Speeds up polling after a job arrived without a wake-up signal, because more may follow. */
  alert(): void {
    this.#alertAt = this.#worker.clock.now();
  }

  /** A sweep found that nothing needs attention for `ms`. */
  quietFor(ms: number): void {
    this.#deadlineAt = this.#worker.clock.now() + ms;
  }
}
