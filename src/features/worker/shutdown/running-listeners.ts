/**
 * Counts the event listeners that have not returned, so that `close` can wait for them.
 *
 * A listener may itself await `close`. It is then not waited for, and goes on once the worker has closed.
 */

import type { Ports } from "../../../core/engine/ports.ts";
import { Waits } from "../../../core/support/condition-waits.ts";
import type { ListenerWatch } from "../../../core/support/emitter.ts";
import { HandlerTracker } from "../../../core/support/handler-tracker.ts";

/** The running listeners of one worker. */
export class RunningListeners implements ListenerWatch {
  readonly #tracker: HandlerTracker;
  readonly #waits = new Waits();
  #running = 0;
  #awaitingClose = 0;

  constructor(ports: Ports, workerId: string) {
    this.#tracker = new HandlerTracker(ports, `the events of ${workerId}`);
  }

  /** How many listeners `close` has to wait for. */
  get count(): number {
    return Math.max(0, this.#running - this.#awaitingClose);
  }

  begin(): void {
    this.#running += 1;
  }

  end(): void {
    this.#running -= 1;
    this.#waits.check();
  }

  follow(reply: PromiseLike<unknown>): Promise<unknown> {
    this.begin();
    return this.#tracker.track(reply).finally(() => this.end());
  }

  ended(): Promise<void> {
    return this.#waits.until(() => this.count === 0);
  }

  /** Resolves like `wait()`, which waits for `closing`. A listener that awaits the result is no longer counted. */
  excuseCaller(closing: Promise<void>, wait: () => Promise<void>): Promise<void> {
    return this.#running === 0 ? wait() : this.#excuse(closing, wait);
  }

  async #excuse(closing: Promise<void>, wait: () => Promise<void>): Promise<void> {
    if (await this.#tracker.isAwaited(closing)) this.#awaitingClose += 1;
    this.#waits.check();
    await wait();
  }
}
