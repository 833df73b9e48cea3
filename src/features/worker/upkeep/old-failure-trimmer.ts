/**
 * Applies the worker's retention to the failures that the queue already keeps.
 *
 * Each death deletes a few of them too, but after an outage or on a full server no further job may die. The rounds
 * follow the worker's sweeps, and cost a queue with few dead jobs one `ZCARD` each.
 *
 * A count speaks of the whole queue, so it always applies. `true` and an age speak only of the jobs that die under
 * them, so they delete other failures only while the server is nearly full.
 */

import { KEEP_ALL } from "../../../protocol/shared-values.ts";
import { decodeDtrimReply } from "../../command/reply/job/dtrim.generated.ts";
import type { Keep } from "../../command/retention-policy.ts";
import { isMemoryNearlyFull, readServerMemory } from "../../memory/server-memory.ts";
import type { LoopParts } from "../background-service.ts";
import { BackgroundService } from "../background-service.ts";

/** A worker trims after its first sweep, and then this often. */
const ROUND_INTERVAL_MS = 600_000;

/** Work beyond this limit continues after the next sweep. A call deletes up to 100 jobs. */
const CALLS_PER_ROUND_MAX = 100;

/** Returns the worker's own retention, or else the one that keeps the most if its definition has one for every job. */
function retentionOf({ settings: { keepDead, jobOptions }, definition }: LoopParts): Keep {
  const keeps = definition?.store.jobNames?.map((name) => jobOptions?.get(name)?.keepDead ?? keepDead);
  if (!keepDead.isDefault || keeps === undefined || keeps.some(({ isDefault }) => isDefault)) return keepDead;
  const kept = keeps.filter(({ count }) => count > 0);
  return {
    count: Math.max(0, ...kept.map(({ count }) => count)),
    ms: kept.some(({ ms }) => ms === 0) ? 0 : Math.max(0, ...kept.map(({ ms }) => ms)),
  };
}

/** The service that trims the dead jobs of one queue. */
export class OldFailureTrimmer extends BackgroundService {
  readonly #keep = retentionOf(this.worker);
  /** Client time of the latest round that left no work. */
  #trimmedAt: number = Number.NEGATIVE_INFINITY;

  constructor(worker: LoopParts) {
    super(worker, "deleting old failures");
  }

  /** Starts a round if one is due. */
  noteSweep(): void {
    if (this.#keep.count === KEEP_ALL && this.#keep.ms === 0) return;
    if (Math.abs(this.worker.clock.now() - this.#trimmedAt) >= ROUND_INTERVAL_MS) this.kick();
  }

  protected override async round(): Promise<void> {
    const { engine, keys, queue, clock } = this.worker;
    const { count, ms, isDefault } = this.#keep;
    this.#trimmedAt = clock.now();
    const dead = Number(await engine.command(["ZCARD", keys.dead]));
    if (count > 0 && dead > count) await this.#trim(isDefault ? [] : [count], () => true);
    if (dead > 0 && (count === 0 || ms > 0))
      await this.#trim([0, count === 0 ? 0 : ms], async () =>
        isMemoryNearlyFull(await readServerMemory(engine, queue)),
      );
  }

  async #trim(limits: readonly number[], isNeeded: () => boolean | Promise<boolean>): Promise<void> {
    const { engine, keys } = this.worker;
    for (let calls = 0; calls < CALLS_PER_ROUND_MAX && this.isRunning; calls++) {
      if (!(await isNeeded())) return;
      const reply = await engine.act("DTRIM", [keys.base, keys.dead], ["trim", ...limits.map(String)]);
      if (decodeDtrimReply(reply).checked === 0) return;
    }
    this.#trimmedAt = Number.NEGATIVE_INFINITY;
  }
}
