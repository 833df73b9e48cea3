/**
 * Waits for job results of one queue.
 *
 * A job is marked first, so that its outcome survives deletion. Pub/sub wakes waiters, with polling as a fallback.
 * Callers waiting for one job share its requests. The subscription lingers after the last wait to avoid resubscribing.
 *
 * Bounds: {@link RESULT_WAITS_MAX} waits; per job, one request in flight and one poll every 1 to 10 seconds.
 */

import type { Engine, Subscription } from "../../core/engine/engine.ts";
import type { Timer } from "../../core/engine/ports.ts";
import { RESULT_WAITS_MAX } from "../../core/support/defaults.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import type { Jobs } from "../command/job-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { Outcome } from "../command/result-outcome.ts";

/** Bounds of the exponential polling interval. */
export const POLL_MS_MIN = 1000;
export const POLL_MS_MAX = 10_000;

/** How long the outcome outlives the wait, so that a late request still finds it. */
export const GRACE_MS = 5000;

/** How long to stay subscribed after the last wait, in ms. */
export const LINGER_MS = 10_000;

/** Options of {@link ResultWaits}. */
export interface ResultWaitsOptions {
  readonly engine: Engine;
  readonly jobs: Jobs;
  readonly queue: string;
}

interface Waiter {
  /** In local time. */
  readonly deadlineAt: number;
  readonly resolve: (outcome: Outcome | undefined) => void;
  readonly reject: (error: unknown) => void;
  timer: Timer | undefined;
}

interface Wait {
  readonly id: string;
  readonly waiters: Set<Waiter>;
  pollMs: number;
  timer: Timer | undefined;
  /** A request is in flight. */
  isAsking: boolean;
  /** Another request is needed after the current one. */
  mustAsk: boolean;
}

/** The pending `result` calls of one queue. */
export class ResultWaits {
  readonly #options: ResultWaitsOptions;
  readonly #waits: Map<string, Wait> = new Map();
  #waiterCount = 0;
  /** `refused` is permanent; `away` (unreachable) is retried. */
  #subscription: Promise<Subscription | "refused" | "away"> | undefined;
  #linger: Timer | undefined;
  #stopWatching: (() => void) | undefined;
  #isListening = false;
  #isClosed = false;

  constructor(options: ResultWaitsOptions) {
    this.#options = options;
  }

  /**
   * Returns the outcome, or `undefined` after `timeoutMs`. Keeps waiting through outages.
   *
   * @throws EchoMQError `overloaded`, `closed` and non-retryable server errors.
   */
  async wait(id: string, timeoutMs: number): Promise<Outcome | undefined> {
    const { jobs, queue } = this.#options;
    // The queue may have closed during the ID lookup.
    if (this.#isClosed) throw this.#closedError();
    if (timeoutMs === 0) return await jobs.outcome(queue, id);
    if (this.#waiterCount >= RESULT_WAITS_MAX) {
      throw new EchoMQError("overloaded", `Queue ${queue} is already waiting for ${RESULT_WAITS_MAX} results`);
    }
    return await new Promise((resolve, reject) => this.#add(id, timeoutMs, { resolve, reject }));
  }

  close(): void {
    this.#isClosed = true;
    const error = this.#closedError();
    for (const wait of this.#waits.values()) this.#end(wait, (waiter) => waiter.reject(error));
    this.#unsubscribe();
  }

  #closedError(): EchoMQError {
    return new EchoMQError("closed", `The queue ${this.#options.queue} was closed while waiting for a result`);
  }

  #add(id: string, timeoutMs: number, settle: Pick<Waiter, "resolve" | "reject">): void {
    const { clock } = this.#options.engine.ports;
    const waiter: Waiter = { ...settle, deadlineAt: clock.now() + timeoutMs, timer: undefined };
    const known = this.#waits.get(id);
    const wait = known ?? this.#create(id);
    wait.waiters.add(waiter);
    this.#waiterCount++;
    // This timer keeps the process alive during the wait.
    waiter.timer = clock.after(timeoutMs, () => this.#giveUp(wait, waiter));
    // Mark the job at once: a fast job would finish, and its result be lost, while the subscription is set up.
    this.#ask(wait);
    if (known !== undefined) return;
    const wasListening = this.#isListening;
    void this.#listen().then(() => {
      // The job may have finished before messages could arrive.
      if (!wasListening && this.#isListening) this.#ask(wait);
    });
  }

  #create(id: string): Wait {
    const wait: Wait = {
      id,
      waiters: new Set(),
      pollMs: POLL_MS_MIN,
      timer: undefined,
      isAsking: false,
      mustAsk: false,
    };
    this.#waits.set(id, wait);
    // Poll from the start: subscribing can take as long as an outage.
    this.#poll(wait, wait.pollMs);
    return wait;
  }

  #giveUp(wait: Wait, waiter: Waiter): void {
    this.#remove(wait, waiter);
    if (wait.waiters.size === 0) this.#forget(wait);
    waiter.resolve(undefined);
  }

  #remove(wait: Wait, waiter: Waiter): void {
    waiter.timer?.cancel();
    if (wait.waiters.delete(waiter)) this.#waiterCount--;
  }

  #forget(wait: Wait): void {
    wait.timer?.cancel();
    if (this.#waits.get(wait.id) === wait) this.#waits.delete(wait.id);
    if (this.#waits.size > 0 || this.#isClosed) return;
    const { clock } = this.#options.engine.ports;
    this.#linger = clock.after(LINGER_MS, () => this.#unsubscribe(), { background: true });
  }

  #end(wait: Wait, notify: (waiter: Waiter) => void): void {
    const waiters = [...wait.waiters];
    for (const waiter of waiters) this.#remove(wait, waiter);
    this.#forget(wait);
    for (const waiter of waiters) notify(waiter);
  }

  #ask(wait: Wait): void {
    if (wait.waiters.size === 0 || this.#waits.get(wait.id) !== wait) return;
    if (wait.isAsking) {
      wait.mustAsk = true;
      return;
    }
    wait.isAsking = true;
    wait.mustAsk = false;
    const { jobs, queue, engine } = this.#options;
    const lastAt = Math.max(...[...wait.waiters].map(({ deadlineAt }) => deadlineAt));
    const waitMs = Math.max(1, lastAt - engine.ports.clock.now()) + GRACE_MS;
    jobs.outcome(queue, wait.id, waitMs).then(
      (outcome) => this.#answered(wait, outcome),
      (error: unknown) => this.#failed(wait, error),
    );
  }

  #answered(wait: Wait, outcome: Outcome | undefined): void {
    wait.isAsking = false;
    if (outcome !== undefined) this.#end(wait, (waiter) => waiter.resolve(outcome));
    else if (wait.mustAsk) this.#ask(wait);
  }

  /** Only permanent errors reach the waiters. */
  #failed(wait: Wait, error: unknown): void {
    wait.isAsking = false;
    if (!isEchoMQError(error) || !error.retryable) this.#end(wait, (waiter) => waiter.reject(error));
  }

  /** Polls with backoff, starting after `ms`. */
  #poll(wait: Wait, ms: number): void {
    const { clock } = this.#options.engine.ports;
    const look = () => {
      wait.pollMs = Math.min(wait.pollMs * 2, POLL_MS_MAX);
      this.#poll(wait, wait.pollMs);
      this.#ask(wait);
    };
    wait.timer?.cancel();
    wait.timer = clock.after(ms, look, { background: true });
  }

  /** Resolves once subscribing has succeeded or failed. */
  async #listen(): Promise<void> {
    this.#linger?.cancel();
    this.#linger = undefined;
    this.#subscription ??= this.#subscribe();
    const attempt = this.#subscription;
    const held = await attempt;
    if (this.#subscription !== attempt) return;
    this.#isListening = typeof held === "object";
    if (held === "away") this.#subscription = undefined;
  }

  async #subscribe(): Promise<Subscription | "refused" | "away"> {
    const { engine, queue } = this.#options;
    this.#stopWatching ??= engine.onState((state) => {
      if (state === "ready") this.#lookAtAll();
    });
    try {
      return await engine.subscribe(new QueueKeys(queue).results, (id) => {
        const wait = this.#waits.get(id);
        if (wait !== undefined) this.#ask(wait);
      });
    } catch (error) {
      engine.ports.logger.debug("Could not subscribe to job results; polling instead", { queue, error });
      return isEchoMQError(error) && error.retryable ? "away" : "refused";
    }
  }

  /** After a reconnect, resubscribes and polls every job, with jitter, because messages may have been lost. */
  #lookAtAll(): void {
    if (this.#waits.size > 0) void this.#listen();
    const { ports } = this.#options.engine;
    const spreadMs = Math.min(this.#waits.size, POLL_MS_MIN);
    for (const wait of this.#waits.values()) {
      wait.pollMs = POLL_MS_MIN;
      this.#poll(wait, Math.floor(ports.random() * spreadMs));
    }
  }

  #unsubscribe(): void {
    this.#isListening = false;
    this.#linger?.cancel();
    this.#linger = undefined;
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    // Do not wait out an outage: a pending subscription ends with the engine.
    void this.#subscription?.then((held) => (typeof held === "object" ? held.close() : undefined));
    this.#subscription = undefined;
  }
}
