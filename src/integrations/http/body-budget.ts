/**
 * Bounds the memory of all request bodies in flight.
 *
 * A body is first received as bytes, and then parsed. Parsed JSON can take 30 times the memory of its text, and lives
 * until the queue has replied. So many bodies may be received at once, but they take turns to be parsed and processed.
 */

import type { Clock } from "../../core/engine/ports.ts";
import { Problem } from "./problem.ts";

/** The buffers of all bodies together. It is four times the largest `bodyLimit`. */
const RECEIVED_BYTES_MAX = 64 * 1024 * 1024;

/** The text of all parsed bodies together. A larger body is processed alone. */
const PARSED_BYTES_MAX = 4 * 1024 * 1024;

/** How long a body waits for its turn. */
const WAIT_MS_MAX = 10_000;

/** One request's part of the budget. */
export interface BodyShare {
  /** Counts more buffered bytes, or throws a 503. */
  receive(bytes: number): void;
  /** Waits until a body of this size may be parsed, or rejects with a 503. */
  waitToParse(bytes: number): Promise<void> | undefined;
  /** Returns everything that the request has taken. Call it once. */
  release(): void;
}

interface Waiter {
  readonly bytes: number;
  start(): void;
}

export class BodyBudget {
  readonly #clock: Clock;
  /** In order of arrival, so that small bodies cannot starve a large one. */
  readonly #waiters = new Set<Waiter>();
  #receivedBytes = 0;
  #parsedBytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  share(): BodyShare {
    let received = 0;
    let parsed = 0;
    return {
      receive: (bytes) => {
        if (this.#receivedBytes + bytes > RECEIVED_BYTES_MAX) throw overloaded();
        this.#receivedBytes += bytes;
        received += bytes;
      },
      waitToParse: (bytes) => {
        const take = (): void => {
          this.#parsedBytes += bytes;
          parsed = bytes;
        };
        if (this.#waiters.size > 0 || !this.#fits(bytes)) return this.#wait(bytes, take);
        take();
        return undefined;
      },
      release: () => {
        this.#receivedBytes -= received;
        this.#parsedBytes -= parsed;
        this.#startWaiters();
      },
    };
  }

  #fits(bytes: number): boolean {
    return this.#parsedBytes === 0 || this.#parsedBytes + bytes <= PARSED_BYTES_MAX;
  }

  #wait(bytes: number, take: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(WAIT_MS_MAX, () => {
        this.#waiters.delete(waiter);
        reject(overloaded());
      });
      const start = (): void => {
        timer.cancel();
        take();
        resolve();
      };
      const waiter = { bytes, start };
      this.#waiters.add(waiter);
    });
  }

  #startWaiters(): void {
    for (const waiter of this.#waiters) {
      if (!this.#fits(waiter.bytes)) return;
      this.#waiters.delete(waiter);
      waiter.start();
    }
  }
}

function overloaded(): Problem {
  const message = "Too many large requests are in progress. Try again";
  return new Problem(503, "server_busy", message, { cause: message });
}
