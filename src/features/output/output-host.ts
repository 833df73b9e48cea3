/**
 * The port through which a handler's output reaches its worker. Arguments can be cloned, so it also serves a sandbox.
 * Calls take effect in the order in which they are made.
 */

/** What a job's next run does not repeat. */
export interface FinishedWork {
  /** The parts whose code is replayed or skipped, so that their output stays. */
  readonly parts: readonly string[];
  /** The job has restarted, or was retried from its beginning. */
  readonly isStartingOver: boolean;
}

/** One attempt's access to its job's output. */
export interface OutputHost {
  /** Discards what earlier runs wrote, except for finished work. Comes first, in every run but the job's first. */
  resume(finished: FinishedWork): Promise<void>;
  /** Discards the chunks of a part, if it has any. */
  discard(part: string): Promise<void>;
  /** Resolves once the chunk is stored. */
  write(part: string, data: unknown): Promise<void>;
}
