/**
 * Hands out IDs, in call order, to adds that must wait for them, as at start-up or during an outage.
 *
 * All of them share one wait. A chain of promises for each add would exhaust a small heap before `maxPending`, which
 * bounds their number.
 */

import { isOutage } from "../../core/engine/connection-errors.ts";
import type { Clock } from "../../core/engine/ports.ts";
import { generateThroughOutage, type IdGeneratorSource } from "./id-source.ts";

interface Waiter {
  readonly retryUntil: number;
  readonly resolve: (id: string) => void;
  readonly reject: (error: unknown) => void;
}

/** The adds of one queue that wait for an ID. */
export class IdWaits {
  readonly #source: IdGeneratorSource;
  readonly #clock: Clock;
  #waiters: Waiter[] = [];
  #isServing = false;
  #mayRetry = true;

  constructor(source: IdGeneratorSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  /** Generates an ID at once, unless none is available or an earlier add waits for one. */
  tryNext(): string | undefined {
    return this.#isServing ? undefined : this.#source.tryGenerateId("JOB");
  }

  /** Generates an ID, waiting out an outage until `retryUntil`. */
  next(retryUntil: number): Promise<string> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ retryUntil, resolve, reject });
      if (!this.#isServing) void this.#serve();
    });
  }

  /** Lets the next failure reject every add. */
  stopRetrying(): void {
    this.#mayRetry = false;
  }

  async #serve(): Promise<void> {
    this.#isServing = true;
    const outage = { clock: this.#clock, mayWait: (error: unknown) => this.#rejectOverdue(error) };
    while (this.#waiters.length > 0) {
      try {
        const ids = await generateThroughOutage(this.#source, 1, outage);
        while (ids.length < this.#waiters.length) {
          const id = this.#source.tryGenerateId("JOB");
          if (id === undefined) break;
          ids.push(id);
        }
        for (const [at, waiter] of this.#waiters.splice(0, ids.length).entries()) waiter.resolve(ids[at] ?? "");
      } catch (error) {
        // An outage has already rejected its adds. Any that wait now came later, and get a try of their own.
        if (!isOutage(error)) for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
      }
    }
    this.#isServing = false;
  }

  /** Returns whether any add still waits. */
  #rejectOverdue(error: unknown): boolean {
    const now = this.#mayRetry ? this.#clock.now() : Number.POSITIVE_INFINITY;
    for (const waiter of this.#waiters) if (waiter.retryUntil <= now) waiter.reject(error);
    this.#waiters = this.#waiters.filter(({ retryUntil }) => retryUntil > now);
    return this.#waiters.length > 0;
  }
}
