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
import type { StepJournal } from "../journal/journal.ts";
import type { CancelPlace } from "../journal/step-commands.ts";
import { RefusedSteps } from "./refused-steps.ts";

/** The cancellation of one run. */
export class Cancellation {
  /** `undefined` while the job is not cancelled. */
  reason: string | undefined;
  cause: StopCause = "requested";
  /** When it happened. `undefined` until that has been read. */
  place: CancelPlace | undefined;
  /** The `order` of the first step that throws it. */
  order: number | undefined;
  /** Whether the latest outcome is the cancellation, or belongs to code that has received it. */
  isCurrent = false;
  /** The outcomes that a probe replaces with it (clean-up/skipped-commits.ts), by their `order`. */
  probed: ReadonlySet<number | undefined> | undefined;
  readonly refused: RefusedSteps = new RefusedSteps();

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

  /** Reads what an earlier run has stored. */
  load(journal: StepJournal): void {
    const stored = cancelMarksOf(journal).thrownReason;
    if (stored !== undefined) this.reason = textOf(stored);
  }
}
