/** A subscription whose owner also polls, so that nothing waits for it and a failure only adds latency. */

import type { Subscription } from "../../core/engine/engine.ts";
import type { Clock, Timer } from "../../core/engine/ports.ts";
import { isRefusedForNow, RESUBSCRIBE_MS } from "../../core/engine/refused-subscription.ts";

/** Subscribes in the background, and tries again for as long as the server is full or busy. */
export class HintSubscription {
  readonly #clock: Clock;
  readonly #subscribe: () => Promise<Subscription>;
  readonly #onError: (error: unknown) => void;
  #attempt: Promise<Subscription | undefined> | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(clock: Clock, subscribe: () => Promise<Subscription>, onError: (error: unknown) => void) {
    this.#clock = clock;
    this.#subscribe = subscribe;
    this.#onError = onError;
  }

  /** Subscribes if needed. Call it again after a reconnect, because an outage fails an attempt. */
  start(): void {
    this.#timer?.cancel();
    if (this.#isStopped) return;
    this.#attempt ??= this.#subscribe().catch((error: unknown) => {
      this.#attempt = undefined;
      this.#onError(error);
      if (isRefusedForNow(error)) {
        this.#timer = this.#clock.after(RESUBSCRIBE_MS, () => this.start(), { background: true });
      }
      return undefined;
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const subscription = await this.#attempt;
    this.#timer?.cancel();
    await subscription?.close();
  }
}
