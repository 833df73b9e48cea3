/**
 * Subscribes a worker to cancellations, pauses, signals and scheduler changes.
 *
 * Messages are only hints: renewals and heartbeats read the same state, so a lost message or missing ACL permission
 * only adds latency. A failed subscription is retried.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { HintSubscription } from "../../command/hint-subscription.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { TurnLoop } from "../claim/turn-loop.ts";

/** Dependencies of {@link ControlChannel}. */
export interface ControlChannelOptions {
  readonly engine: Engine;
  readonly channel: Bytes;
  readonly workerId: string;
  readonly logger: Logger;
  readonly loop: TurnLoop;
  /** The job may have been cancelled. */
  readonly onCancel: (id: string) => void;
  /** A running job was sent a message. */
  readonly onMessage: (attempt: Attempt) => void;
  /** Messages are arriving now, and earlier ones were missed. */
  readonly onSubscribed: () => void;
  /** The queue was paused, or the worker may have been paused or resumed. */
  readonly onPause: () => void;
  /** Another worker has left jobs whose names it does not handle. */
  readonly onOtherNames: () => void;
  /** The signal list is no longer empty. */
  readonly onSignals: () => void;
  /** A scheduler is now due earlier than all others in the queue. */
  readonly onRepeat: () => void;
}

/** The subscription of one worker. */
export class ControlChannel {
  readonly #options: ControlChannelOptions;
  readonly #subscription: HintSubscription;
  #isStopped = false;

  constructor(options: ControlChannelOptions) {
    this.#options = options;
    const { engine, channel, logger, onSubscribed } = options;
    this.#subscription = new HintSubscription(
      engine.ports.clock,
      async () => {
        const subscription = await engine.subscribe(channel, (message) => this.#onMessage(message), onSubscribed);
        onSubscribed();
        return subscription;
      },
      (error) => logger.debug("Could not subscribe to cancellations and pauses; polling for them instead", { error }),
    );
  }

  /** Subscribes if needed. */
  start(): void {
    this.#subscription.start();
  }

  onReconnect(): void {
    this.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#subscription.stop();
  }

  #onMessage(message: Bytes): void {
    if (this.#isStopped) return;
    const { loop, workerId, onPause } = this.#options;
    const name = message.slice(1);
    if (message === "f") this.#options.onSignals();
    else if (message === "n") this.#options.onOtherNames();
    else if (message === "r") this.#options.onRepeat();
    // Prefetched jobs must not start.
    else if (message === "u") loop.recall();
    else if (message === "p") {
      loop.recall();
      onPause();
    } else if (message.startsWith("w") && textOf(name) === workerId) {
      loop.sendPresence();
      onPause();
    } else if (message.startsWith("c")) {
      loop.recallJob(name);
      this.#options.onCancel(name);
    } else if (message.startsWith("m")) {
      const attempt = loop.leasedUnder(name);
      if (attempt !== undefined) this.#options.onMessage(attempt);
    }
  }
}
