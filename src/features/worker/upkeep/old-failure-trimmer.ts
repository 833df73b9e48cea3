/**
 * Deletes the failures that default retention has kept for a week beyond its count.
 *
 * Each death deletes a few of them too, but after an outage no further job may die. The rounds follow the worker's
 * sweeps, and cost a queue with few dead jobs one `ZCARD` each.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { type PeriodicOptions, PeriodicService } from "../../../core/support/service.ts";
import { DEAD_KEPT_DEFAULT } from "../../../protocol/shared-values.ts";
import type { QueueKeys } from "../../command/queue-keys.ts";
import { decodeDtrimReply } from "../../command/reply/job/dtrim.generated.ts";

const ROUND_INTERVAL_MS = 600_000;

/** Work beyond this limit continues after the next sweep. A call deletes up to 100 jobs. */
const CALLS_PER_ROUND_MAX = 100;

/** Dependencies of {@link OldFailureTrimmer}. */
interface OldFailureTrimmerOptions extends PeriodicOptions {
  readonly engine: Engine;
  readonly keys: QueueKeys;
}

/** The service of a worker that has default retention for dead jobs. */
export class OldFailureTrimmer extends PeriodicService {
  readonly #options: OldFailureTrimmerOptions;
  /** Client time of the latest round that left no work. */
  #trimmedAt: number = Number.NEGATIVE_INFINITY;

  constructor(options: OldFailureTrimmerOptions) {
    super(options);
    this.#options = options;
  }

  /** Starts a round if one is due. */
  noteSweep(): void {
    if (Math.abs(this.#options.clock.now() - this.#trimmedAt) >= ROUND_INTERVAL_MS) this.kick();
  }

  protected override firstDelayMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  protected override nextDelayMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  protected override async round(): Promise<void> {
    const { engine, keys, clock } = this.#options;
    this.#trimmedAt = clock.now();
    if (Number(await engine.command(["ZCARD", keys.dead])) <= DEAD_KEPT_DEFAULT) return;
    for (let calls = 0; calls < CALLS_PER_ROUND_MAX && this.isRunning; calls++) {
      const { checked } = decodeDtrimReply(await engine.act("DTRIM", [keys.base, keys.dead], ["trim"]));
      if (checked === 0) return;
    }
    this.#trimmedAt = Number.NEGATIVE_INFINITY;
  }
}
