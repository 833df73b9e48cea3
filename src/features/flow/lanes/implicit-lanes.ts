/**
 * Drops the limits that `singleton` and `stately` jobs gave their lanes, once those lanes have no jobs.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { type PeriodicOptions, PeriodicService } from "../../../core/support/service.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { editFlow } from "../commands/flow-steps.ts";

/** Lanes per call, and calls per round. The next sweep starts another round. */
const LANES_PER_CALL = 100;
const CALLS_PER_ROUND_MAX = 200;

/** Dependencies of {@link ImplicitLaneCleaner}. */
export interface ImplicitLaneCleanerOptions extends PeriodicOptions {
  readonly engine: Engine;
  readonly queue: string;
  readonly logger: Logger;
}

/** Runs when kicked. It is separate from the sweep, because it needs a permission that workers may lack. */
export class ImplicitLaneCleaner extends PeriodicService {
  readonly #options: ImplicitLaneCleanerOptions;
  #isDenied = false;

  constructor(options: ImplicitLaneCleanerOptions) {
    super(options);
    this.#options = options;
  }

  protected override firstDelayMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  protected override nextDelayMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  protected override async round(): Promise<void> {
    const { engine, queue, logger } = this.#options;
    try {
      for (let calls = 0; calls < CALLS_PER_ROUND_MAX && this.isRunning && !this.#isDenied; calls++) {
        if ((await editFlow(engine, queue, ["unused", String(LANES_PER_CALL)])) !== LANES_PER_CALL) return;
      }
    } catch (error) {
      if (!isEchoMQError(error, "permission")) throw error;
      this.#isDenied = true;
      logger.warn(
        `queue ${queue}: cannot delete the settings of unused lanes: grant HDEL on glimit, and SREM on gordered`,
      );
    }
  }
}
