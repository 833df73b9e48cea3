/**
 * Tracks whether the queue may have jobs for this worker.
 *
 * While it may, a free slot is reason enough for a TURN. Otherwise the worker waits for a wake-up signal or its next
 * poll.
 */

/** What one worker believes about its queue. */
export class BacklogEstimate {
  #mayHaveJobs = true;

  get mayHaveJobs(): boolean {
    return this.#mayHaveJobs;
  }

  /** A claim that got fewer jobs than the server would have given has drained the queue. */
  noteClaim({ allowed, received }: { readonly allowed: number; readonly received: number }): void {
    this.#mayHaveJobs = received >= allowed;
  }

  /** A TURN asks for no job although a slot is free. It cannot show whether jobs wait, so another must follow it. */
  noteSkippedClaim(): void {
    this.#mayHaveJobs = true;
  }

  /** The last claim says nothing about the present, because the worker was paused or its concurrency has changed. */
  reset(): void {
    this.#mayHaveJobs = true;
  }
}
