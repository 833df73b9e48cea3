/**
 * Marks new jobs as awaited on a queue whose caller uses `add()` followed by `result()`.
 *
 * A worker can finish a job before the reply to its add reaches the producer, so `result()` alone can come too late.
 * Keeping every result would slow down queues that never read one. Instead, each `result()` call makes the next adds
 * send their marks directly behind the jobs, without waiting for the reply.
 */

import { ADMIT_LETTER_RESULT_WAIT } from "../../transition/spec-names.generated.ts";
import type { Jobs } from "../command/job-commands.ts";

/** How many adds are marked after the last `result()` call. */
const MARKED_ADDS_MAX = 1000;

/** How long after its add a marked job's result is kept, in ms. */
const MARK_MS = 5000;

/** The early marks of one queue. */
export class ResultMarks {
  readonly #jobs: Jobs;
  readonly #queue: string;
  #left = 0;

  constructor(jobs: Jobs, queue: string) {
    this.#jobs = jobs;
    this.#queue = queue;
  }

  /** Whether the next add is marked. */
  get isOn(): boolean {
    return this.#left > 0;
  }

  /** Records a `result()` call. */
  noteWait(): void {
    this.#left = MARKED_ADDS_MAX;
  }

  /** Marks jobs whose add has just been sent. */
  mark(adds: readonly { readonly id: string; readonly shape: string }[]): void {
    for (const { id, shape } of adds) {
      if (this.#left === 0) return;
      if (shape.includes(ADMIT_LETTER_RESULT_WAIT)) continue;
      this.#left--;
      // `result()` sends the same command and reports its errors.
      this.#jobs.outcome(this.#queue, id, MARK_MS).catch(() => undefined);
    }
  }
}
