/**
 * Every way in which kinds of workflow behave differently. A released program keeps the behaviour that it was written
 * for, so a new rule applies only to the kinds that ask for it. Add it here, and test for the rule, never for the kind.
 */

/** What kind of workflow a run belongs to. */
interface RunKind {
  /** The handler declares a version, or the job needs one. */
  readonly hasVersion: boolean;
  /** The version on which the job started; 0 for none. */
  readonly startedOn: number;
  readonly blocksIfExhausted: boolean;
  /** The run belongs to `checkReplay`. */
  readonly isCheck: boolean;
}

/** The rules of one run. */
export class RunRules {
  /** Code that differs from the stored steps blocks the job. Otherwise `unversioned/` guesses what it means. */
  readonly mustMatchJournal: boolean;
  /** A step's retries count against the rate limits of the queue and lane. */
  readonly chargesRetries: boolean;
  /** A closing worker leaves the next function to another worker. */
  readonly handsOver: boolean;
  /** Bulk retries skip a job that an `UnrecoverableError` has undone. */
  readonly marksRejection: boolean;
  /** Only undos and shields clean up after a cancellation. Otherwise every step that follows it runs. */
  readonly staysCancelled: boolean;
  /** A new step after the cancellation throws without being stored. */
  readonly refusesAfterCancel: boolean;
  /** Every wait for `context.children` has an entry. */
  readonly storesChildWaits: boolean;
  /** An error that outlasts the attempts blocks the job. Only a decision ends it. */
  readonly errorsBlock: boolean;
  /** The job wakes up to see whether its children keep failing, so it never waits in `awaiting_children`. */
  readonly watchesChildren: boolean;
  /** An undo does not inherit its step's `attempts`, and one that keeps failing lets the next begin. */
  readonly undosKeepTrying: boolean;
  /** A job whose end has run an undo is over, and reports the commit steps that are in doubt. */
  readonly isOverOnceUndone: boolean;
  /** The run starts nothing, and ends once the handler has called the stored steps. */
  readonly onlyCompares: boolean;

  constructor({ hasVersion, startedOn, blocksIfExhausted, isCheck }: RunKind) {
    this.mustMatchJournal = this.chargesRetries = this.handsOver = this.marksRejection = hasVersion || isCheck;
    // A job that started without a version keeps its rules when a deploy gives its handler one.
    this.staysCancelled = this.storesChildWaits = hasVersion && startedOn > 0 && !isCheck;
    // A check must see the handler take the same path as a worker would.
    this.refusesAfterCancel = (hasVersion || isCheck) && startedOn > 0;
    this.errorsBlock = this.watchesChildren = this.undosKeepTrying = this.isOverOnceUndone = blocksIfExhausted;
    this.onlyCompares = isCheck;
  }
}
