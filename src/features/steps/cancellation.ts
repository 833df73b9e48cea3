/**
 * A job's cancellation as one run sees it.
 *
 * It is pending until the replay reaches the place where the job was. The steps there then throw it, and later ones are
 * clean-up. A stored cancellation is pending again in each replay, until its first step is delivered.
 */

import { textOf } from "../../protocol/bytes.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import { endedByCancel, type Journal, type StepEntry } from "./journal.ts";
import type { ReplayPosition } from "./replay-position.ts";
import type { StepCall } from "./step-call.ts";
import type { CancelPlace } from "./step-commands.ts";
import { cancelledError } from "./step-errors.ts";

/** How many unknown steps a replay skips in search of a stored one. A loop could otherwise go on forever. */
export const SKIPS_MAX = 100;

/** The cancellation of one run. */
export class Cancellation {
  /** `undefined` while the job is not cancelled. */
  reason: string | undefined;
  /** When it happened. `undefined` until that has been read. */
  place: CancelPlace | undefined;
  /** The `order` of the first step that throws it. */
  order: number | undefined;
  #skipped = 0;
  /** How many stored steps were uncalled when a step that new code has added was last skipped. */
  #uncalledAtSkip: number | undefined;
  /** The same count, for the last skipped step that may be the place itself under a new name. */
  #uncalledAtRename: number | undefined;
  /** Whether the replay must look for its place. Otherwise the job is wherever the handler is now. */
  #isSeeking = false;
  /** Whether the run that missed the place got past the waits for children that precede the job's first step. */
  #passesFirstWaits = false;

  get isPending(): boolean {
    return this.reason !== undefined && this.order === undefined;
  }

  get error(): EchoMQError {
    return cancelledError(this.reason ?? "the job is ending");
  }

  /** Notes a request to cancel. Only the first counts. */
  note(reason: string, isReplaying: boolean): void {
    if (this.reason !== undefined) return;
    this.reason = reason;
    this.#isSeeking = isReplaying;
  }

  /** A wait for children is not stored if it ends before the job's first step, so it need not be new. */
  noteSkipped({ entry }: StepCall, { uncalled }: ReplayPosition): void {
    this.#skipped += 1;
    if (entry.kind !== "children" || entry.after > 0) this.#uncalledAtSkip = uncalled.size;
    const mayBeRenamed = (stored: StepEntry) =>
      stored.kind === entry.kind && (stored.state === "waiting" || endedByCancel(stored));
    if (entry.kind !== "children" && [...uncalled.values()].some(mayBeRenamed)) this.#uncalledAtRename = uncalled.size;
  }

  /** Whether the replay has skipped a step and reached no stored one since, so that it may be past the place. */
  isGuessing({ uncalled }: ReplayPosition): boolean {
    return this.isPending && this.#uncalledAtSkip === uncalled.size && this.#skipped < SKIPS_MAX;
  }

  /** Whether a handler that has ended skipped steps in vain, because a deploy has removed the place. */
  hasMissedPlace({ lastOrder }: ReplayPosition, hasReturned: boolean): boolean {
    return (
      this.isPending && (this.#uncalledAtSkip !== undefined || (hasReturned && this.#skipped > 0 && lastOrder === 0))
    );
  }

  /** Reads what an earlier run has stored. */
  load({ fields, entries }: Journal): void {
    const stored = fields.get("cancelled");
    if (stored !== undefined) this.reason = textOf(stored);
    this.#isSeeking = this.reason !== undefined && entries.size > 0 && !fields.has("w:moved");
    this.#passesFirstWaits = Number(fields.get("w:moved")) > 0;
  }

  /**
   * Decides about a step that is not in the journal, while the cancellation is pending. A deploy may have added it
   * before the place, which must still be reached, or may have removed the place, and then the step must not run.
   *
   * It runs if the place and a stored outcome both follow, because the handler may need its result. If only one of them
   * does, or if the replay may have passed the place under a new name, it is skipped. Should the place never come, the
   * next run is marked `w:moved` and throws at this step.
   */
  judgeNew({ request, entry }: StepCall, position: ReplayPosition): "run" | "skip" | "throw" {
    const isPassed = this.#passesFirstWaits && request.kind === "children" && position.lastOrder === 0;
    if (!(this.#isSeeking || isPassed) || this.#skipped >= SKIPS_MAX) return "throw";
    const { hasOutcome, hasWait } = position.ahead;
    const isWork = request.kind === "run" || request.kind === "call";
    const mayBePast = this.#uncalledAtRename === position.uncalled.size;
    if (isWork && hasOutcome && hasWait && !mayBePast && position.mayPrecedeOutcome(entry)) return "run";
    return hasOutcome || hasWait ? "skip" : "throw";
  }
}
