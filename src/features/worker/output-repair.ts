/**
 * Checks the output of a worker's jobs after each reconnect, which may have been a failover.
 *
 * A later write would notice lost entries, but there may be none. So outcomes wait for this check, or a job could end
 * with its last chunks missing.
 */

import type { EngineState } from "../../core/engine/engine.ts";
import type { Clock } from "../../core/engine/ports.ts";
import type { ThrottledLog } from "../../core/support/throttled-log.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import type { Attempt } from "./attempt.ts";

/** How often a check is tried on one connection, and the delay between tries. Acknowledgements wait meanwhile. */
const TRIES_MAX = 5;
const RETRY_MS = 500;

/** Dependencies of {@link OutputRepair}. */
interface OutputRepairOptions {
  readonly clock: Clock;
  readonly log: ThrottledLog;
  readonly leased: () => Iterable<Attempt>;
  readonly onRepaired: () => void;
}

/** Repairs the output of one worker's jobs. */
export class OutputRepair {
  readonly #options: OutputRepairOptions;
  /** The attempts to check, each with the function that resolves its `outputRepair`. */
  readonly #waiting = new Map<Attempt, () => void>();
  /** Counts the changes of the connection. A check that began before the latest proves nothing. */
  #epoch = 0;

  constructor(options: OutputRepairOptions) {
    this.#options = options;
  }

  get isPending(): boolean {
    return this.#waiting.size > 0;
  }

  onState(state: EngineState): void {
    this.#epoch += 1;
    for (const attempt of this.#options.leased()) {
      if (attempt.output !== undefined)
        attempt.outputRepair ??= new Promise((resolve) => this.#waiting.set(attempt, resolve));
    }
    if (state === "ready") for (const attempt of this.#waiting.keys()) void this.#repair(attempt, this.#epoch, 1);
  }

  stop(): void {
    this.#epoch += 1;
    for (const attempt of this.#waiting.keys()) this.#release(attempt);
  }

  async #repair(attempt: Attempt, epoch: number, tries: number): Promise<void> {
    const { clock, log } = this.#options;
    if (epoch !== this.#epoch) return;
    try {
      await attempt.output?.repair();
    } catch (error) {
      if (!isEchoMQError(error, "lease_lost")) {
        if (tries < TRIES_MAX)
          return void clock.after(RETRY_MS, () => void this.#repair(attempt, epoch, tries + 1), { background: true });
        log.warn(
          "output",
          `could not check the output of job ${attempt.id} after a reconnect. It may lack its last chunks.`,
          { error },
        );
      }
    }
    if (epoch === this.#epoch) this.#release(attempt);
  }

  #release(attempt: Attempt): void {
    attempt.outputRepair = undefined;
    this.#waiting.get(attempt)?.();
    this.#waiting.delete(attempt);
    this.#options.onRepaired();
  }
}
