/**
 * Runs jobs that are one crash away from `crashLimit` one at a time, so that only the job that kills the process dies.
 *
 * The server reserves the claim of such a job: a crash does not count against it while it waits here. The worker stops
 * claiming, lets its other jobs finish, reports the start of one suspect and runs it once that is acknowledged.
 * Suspects occupy concurrency slots while they wait, which bounds their number.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { NAME_DEFAULT } from "../../../core/support/defaults.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import type { Attempt } from "../attempt.ts";
import type { LeasedAttempts } from "../lease/leased-attempts.ts";

/**
 * How long a running handler keeps others from starting, in ms. Without a limit, one endless job would idle the whole
 * worker, and a job that awaits another job would deadlock. Two suspects never overlap, however long they run.
 */
export const ISOLATION_MS_MAX = 30_000;

/** Dependencies of {@link CrashSuspects}. */
export interface CrashSuspectsOptions {
  readonly clock: Clock;
  readonly leased: LeasedAttempts;
  readonly crashLimit: number;
  /** The job names that the worker handles; `undefined` for all. */
  readonly names: () => readonly string[] | undefined;
}

/** The crash suspects that one worker has leased. */
export class CrashSuspects {
  /** The number of crashes that makes a job a suspect; 0 if the first crash is already fatal. */
  readonly threshold: number;
  readonly #options: CrashSuspectsOptions;
  readonly #waiting: Set<Attempt> = new Set();
  #current: Attempt | undefined;

  constructor(options: CrashSuspectsOptions) {
    this.#options = options;
    this.threshold = options.crashLimit - 1;
  }

  get isEmpty(): boolean {
    return this.#current === undefined && this.#waiting.size === 0;
  }

  /** Whether the worker must not claim more jobs now. */
  get blocksClaims(): boolean {
    return this.#current === undefined ? this.#waiting.size > 0 : !this.#isLongRunning(this.#current);
  }

  /** Whether a job must run alone. Jobs without a local handler are exempt, because they are only requeued. */
  matches({ stalled, name }: TurnJob): boolean {
    if (stalled < this.threshold || this.threshold === 0) return false;
    return this.#options.names()?.includes(name === "" ? NAME_DEFAULT : name) ?? true;
  }

  add(attempt: Attempt): void {
    this.#waiting.add(attempt);
  }

  /** Returns the next suspect that may start, at most once each. Call it only while no claim is in flight. */
  next(): Attempt | undefined {
    if (this.isEmpty) return undefined;
    if (this.#current !== undefined && this.#current.phase !== "over" && !this.#current.lease.isLost) return undefined;
    this.#current = undefined;
    for (const attempt of this.#waiting) if (attempt.phase !== "buffered") this.#waiting.delete(attempt);
    for (const other of this.#options.leased) {
      if (!this.#waiting.has(other) && !this.#isLongRunning(other)) return undefined;
    }
    [this.#current] = this.#waiting;
    if (this.#current !== undefined) this.#waiting.delete(this.#current);
    return this.#current;
  }

  #isLongRunning({ phase, startedAt }: Attempt): boolean {
    return phase === "running" && Math.abs(this.#options.clock.now() - startedAt) >= ISOLATION_MS_MAX;
  }
}
