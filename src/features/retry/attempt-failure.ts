/** The details of the `attempt-failed` event. */

/** A failed attempt of a job's handler, of a step's function or of an undo. */
export interface AttemptFailure {
  /** What was thrown, or the timeout error. */
  readonly error: unknown;
  /** The number of this attempt, from 1. A step and its undo each count their own. */
  readonly attempt: number;
  /** Whether another attempt follows. */
  readonly willRetry: boolean;
  /** The name of the step, or `undefined` if the handler itself failed. */
  readonly step: string | undefined;
  /** Whether it was that step's undo that failed. */
  readonly isUndo: boolean;
}
