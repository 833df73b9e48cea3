/**
 * A job's cancellation as one run sees it.
 *
 * It is pending until the replay reaches the place where the job was. The steps there then throw it. Later ones are
 * refused, or are clean-up in a job of version 0. A stored cancellation is pending again in each replay, until its
 * first step is delivered.
 */

import { textOf } from "../../../protocol/bytes.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { Stop, StopCause } from "../../job/stop-cause.ts";
import { cancelledError } from "../../job/stop-cause.ts";
import { cancelMarksOf } from "../journal/cancel-marks.ts";
import { endedByCancel, type StepJournal } from "../journal/journal.ts";
import type { CancelPlace } from "../journal/step-commands.ts";
import { RefusedSteps } from "./refused-steps.ts";
import { isCommit, type StepCall } from "./step-call.ts";

/** How many skipped commits are stored. Further ones are refused, which ends a loop that tries until it has paid. */
const SKIPS_MAX = 1000;

/** The cancellation of one run. */
export class Cancellation {
  /** `undefined` while the job is not cancelled. */
  reason: string | undefined;
  cause: StopCause = "requested";
  /** When it happened. `undefined` until that has been read. */
  place: CancelPlace | undefined;
  /** The `order` of the first step that throws it. */
  order: number | undefined;
  /** The outcomes that a probe replaces with it (clean-up/skipped-commits.ts), by their `order`. */
  probed: ReadonlySet<number | undefined> | undefined;
  readonly refused: RefusedSteps = new RefusedSteps();
  /** Whether the latest outcome is the cancellation, or belongs to code that reacts to it. */
  #isCurrent = false;
  /** Whether it has skipped a commit, or one has followed it. */
  #hasMetCommit = false;
  #skips = 0;

  get refusesCommits(): boolean {
    return this.#skips >= SKIPS_MAX;
  }

  get isPending(): boolean {
    return this.reason !== undefined && this.order === undefined;
  }

  get error(): EchoMQError {
    return cancelledError(this.stop);
  }

  /** What the job's children are cancelled with. */
  get stop(): Stop {
    return { cause: this.cause, reason: this.reason ?? "the job is ending" };
  }

  /** Notes a request to cancel. Only the first counts. */
  note(reason: string): void {
    this.reason ??= reason;
  }

  /**
   * Whether the calling code reacts to it, and so may commit. Code that has awaited something else since the latest
   * outcome may be in a branch that has not received it.
   */
  isFollowed({ hasBranched, isInTurn }: { readonly hasBranched: boolean; readonly isInTurn: boolean }): boolean {
    if (hasBranched) return this.#isCurrent && isInTurn;
    return this.#hasMetCommit ? this.#isCurrent : this.order !== undefined;
  }

  /** The error of a skipped commit permits no other. Otherwise a payroll that catches it would pay everyone else. */
  noteSettled(call: StepCall): void {
    const { entry, followsCancel } = call;
    const isSkipped = entry.skipped === true;
    this.#isCurrent = !isSkipped && (followsCancel || (this.order !== undefined && endedByCancel(entry)));
    if (isSkipped) this.#skips++;
    this.#hasMetCommit ||= isSkipped || (followsCancel && isCommit(call));
  }

  /** Code that goes on from a commit to an ordinary step is not cleaning up. It has swallowed the cancellation. */
  noteRefusal(): void {
    this.#isCurrent = !this.#hasMetCommit;
  }

  /** Reads what an earlier run has stored. */
  load(journal: StepJournal): void {
    const stored = cancelMarksOf(journal).thrownReason;
    if (stored !== undefined) this.reason = textOf(stored);
  }
}
