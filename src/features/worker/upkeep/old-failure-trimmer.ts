/**
 * Deletes the failures that default retention has kept for a week beyond its count.
 *
 * Each death deletes a few of them too, but after an outage no further job may die. The rounds follow the worker's
 * sweeps, and cost a queue with few dead jobs one `ZCARD` each.
 */

import { DEAD_KEPT_DEFAULT } from "../../../protocol/shared-values.ts";
import { decodeDtrimReply } from "../../command/reply/job/dtrim.generated.ts";
import type { LoopParts } from "../background-service.ts";
import { BackgroundService } from "../background-service.ts";

/** A worker trims after its first sweep, and then this often. */
const ROUND_INTERVAL_MS = 600_000;

/** Work beyond this limit continues after the next sweep. A call deletes up to 100 jobs. */
const CALLS_PER_ROUND_MAX = 100;

/** The service of a worker that has default retention for dead jobs. */
export class OldFailureTrimmer extends BackgroundService {
  /** Client time of the latest round that left no work. */
  #trimmedAt: number = Number.NEGATIVE_INFINITY;

  constructor(worker: LoopParts) {
    super(worker, "deleting old failures");
  }

  /** Starts a round if one is due. */
  noteSweep(): void {
    if (Math.abs(this.worker.clock.now() - this.#trimmedAt) >= ROUND_INTERVAL_MS) this.kick();
  }

  protected override async round(): Promise<void> {
    const { engine, keys, clock } = this.worker;
    this.#trimmedAt = clock.now();
    if (Number(await engine.command(["ZCARD", keys.dead])) <= DEAD_KEPT_DEFAULT) return;
    for (let calls = 0; calls < CALLS_PER_ROUND_MAX && this.isRunning; calls++) {
      const { checked } = decodeDtrimReply(await engine.act("DTRIM", [keys.base, keys.dead], ["trim"]));
      if (checked === 0) return;
    }
    this.#trimmedAt = Number.NEGATIVE_INFINITY;
  }
}
