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
  /** The calls that were held come from code that has run before, so they are dropped. */
  readonly isReplaying: boolean;
}

/** One attempt's access to its job's output. */
export interface OutputHost {
  /** Holds the calls that follow until `resume`. Their chunks are encoded at once, and count towards the limits. */
  hold(): Promise<void>;
  /**
   * Discards what earlier runs wrote, except for finished work. Takes effect first, in every run but the job's first.
   * With `undefined`, the job's steps could not be read, and the run can write nothing.
   */
  resume(finished: FinishedWork | undefined): Promise<void>;
  /** Discards the chunks of a part, if it has any. */
  discard(part: string): Promise<void>;
  /** Resolves once the chunk is stored. */
  write(part: string, data: unknown): Promise<void>;
}
