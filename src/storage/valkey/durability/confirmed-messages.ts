/**
 * Holds back the messages of one subscription until the writes that published them are durable.
 *
 * Messages keep their order, and those that arrive during a confirmation share the next one. If the primary is lost
 * first they are dropped, like any message during a disconnect, because the failover may have undone what they report.
 */

import type { Subscription } from "../../../core/engine/engine.ts";
import type { Clock } from "../../../core/engine/ports.ts";
import { sleep } from "../../../core/support/sleep.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";

/** Messages beyond this many are dropped while confirmation is impossible. */
const HELD_MESSAGES_MAX = 100_000;

/** The delay after a failed confirmation, in ms. */
const RETRY_MS = 250;

/** Dependencies of {@link ConfirmedMessages}. */
export interface ConfirmedMessagesOptions {
  readonly clock: Clock;
  /** Starts a confirmation of everything that the channel's server has written so far. */
  readonly begin: () => Promise<() => Promise<void>>;
  readonly onMessage: (payload: Bytes) => void;
  /** Receives what `onMessage` throws. */
  readonly onError: (error: unknown) => void;
}

/** The unconfirmed messages of one subscription. */
export class ConfirmedMessages {
  readonly #options: ConfirmedMessagesOptions;
  #held: Bytes[] = [];
  #isRunning = false;
  #isClosed = false;

  constructor(options: ConfirmedMessagesOptions) {
    this.#options = options;
  }

  readonly receive = (payload: Bytes): void => {
    if (this.#held.length < HELD_MESSAGES_MAX) this.#held.push(payload);
    if (!this.#isRunning) void this.#deliverAll();
  };

  /** Wraps the subscription, so that closing it also discards the held messages. */
  endingWith(subscription: Subscription): Subscription {
    return {
      close: () => {
        this.#isClosed = true;
        return subscription.close();
      },
    };
  }

  async #deliverAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#held.length > 0 && !this.#isClosed) {
      const batch = this.#held;
      this.#held = [];
      if (await this.#isConfirmed()) for (const payload of batch) this.#deliver(payload);
      else this.#held = [];
    }
    this.#isRunning = false;
  }

  async #isConfirmed(): Promise<boolean> {
    const { clock, begin } = this.#options;
    let confirm: (() => Promise<void>) | undefined;
    while (!this.#isClosed) {
      try {
        confirm ??= await begin();
        await confirm();
        return true;
      } catch (error) {
        if (!isEchoMQError(error, "not_durable")) return false;
      }
      await sleep(clock, RETRY_MS, { background: true });
    }
    return false;
  }

  #deliver(payload: Bytes): void {
    try {
      if (!this.#isClosed) this.#options.onMessage(payload);
    } catch (error) {
      this.#options.onError(error);
    }
  }
}
