/** A pool's idle sandboxes. The one that finished last gets the next job, so that those not needed grow old and end. */

import type { Timer } from "../../core/engine/ports.ts";
import type { Sandbox, SandboxOwner } from "./sandbox.ts";

/** How often idle sandboxes are checked, which is also how soon a lower concurrency takes effect. */
const CHECK_EVERY_MS = 1000;

export class IdleSandboxes {
  readonly #owner: SandboxOwner;
  readonly #countAll: () => number;
  /** Oldest first. */
  #idle: { readonly sandbox: Sandbox; readonly since: number }[] = [];
  #timer: Timer | undefined;

  /** @param countAll counts the pool's loading, idle and busy sandboxes. */
  constructor(owner: SandboxOwner, countAll: () => number) {
    this.#owner = owner;
    this.#countAll = countAll;
  }

  get newest(): Sandbox | undefined {
    return this.#idle.at(-1)?.sandbox;
  }

  add(sandbox: Sandbox): void {
    this.#idle.push({ sandbox, since: this.#owner.clock.now() });
    this.#scheduleCheck();
  }

  delete(sandbox: Sandbox): void {
    this.#idle = this.#idle.filter((entry) => entry.sandbox !== sandbox);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The last sandbox stays, so that the next job need not wait for the module to load. */
  #scheduleCheck(): void {
    if (this.#timer !== undefined || this.#idle.length === 0 || this.#countAll() <= 1) return;
    const { clock, settings } = this.#owner;
    this.#timer = clock.after(Math.min(settings.idleTimeoutMs, CHECK_EVERY_MS), () => this.#check());
  }

  #check(): void {
    const { clock, settings, worker } = this.#owner;
    this.#timer = undefined;
    for (const { sandbox, since } of this.#idle) {
      const wanted = clock.now() - since >= settings.idleTimeoutMs ? 1 : worker.concurrency();
      if (this.#countAll() > wanted) sandbox.end();
    }
    this.#scheduleCheck();
  }
}
