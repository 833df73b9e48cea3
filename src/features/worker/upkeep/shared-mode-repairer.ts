/**
 * Finishes the bookkeeping that protocol 3 clients skip when they move jobs (docs/operate/shared-mode.md).
 *
 * Each round checks one page of lanes, followers, parents and keys. `REPAIR` rechecks every finding atomically, so any
 * number of workers can run this service. It is narrower than the doctor, which also reports states that are normal in
 * protocol 3.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { statusOf } from "../../../core/engine/node-status.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { type PeriodicOptions, PeriodicService } from "../../../core/support/service.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { SharedModeRepairs } from "./shared-mode-repairs.ts";

const ROUND_EVERY_MS = 2000;

interface SharedModeRepairerOptions extends PeriodicOptions {
  readonly engine: Engine;
  readonly base: Bytes;
  readonly logger: Logger;
}

/** Runs the shared-mode repairs of one queue periodically. */
export class SharedModeRepairer extends PeriodicService {
  readonly #options: SharedModeRepairerOptions;
  readonly #steps: Map<string, () => Promise<void>>;

  constructor(options: SharedModeRepairerOptions) {
    super(options);
    this.#options = options;
    const repairs = new SharedModeRepairs(options.engine, options.base);
    this.#steps = new Map([
      ["unblock ordered lanes", () => repairs.unblockLanes()],
      ["release followers", () => repairs.releaseFollowers()],
      ["clear released parents", () => repairs.clearReleasedParents()],
      ["delete orphaned keys", () => repairs.deleteOrphanedKeys()],
    ]);
  }

  protected override firstDelayMs(): number {
    return ROUND_EVERY_MS;
  }

  protected override nextDelayMs(): number {
    return ROUND_EVERY_MS;
  }

  protected override async round(): Promise<void> {
    for (const [task, step] of this.#steps) {
      if (!this.isRunning || statusOf(this.#options.engine, this.#options.base).state !== "ready") return;
      await step().catch((error: unknown) => this.#failed(task, error));
    }
  }

  /** A step that the ACL forbids is reported once and turned off. */
  #failed(task: string, error: unknown): void {
    if (!isEchoMQError(error, "permission")) {
      this.#options.onError(error);
      return;
    }
    this.#steps.delete(task);
    const advice = "Grant the permission and restart it, or run echomq doctor --repair regularly.";
    this.#options.logger.warn(`Shared mode: this worker is not permitted to ${task}. ${advice}`, { error });
  }
}
