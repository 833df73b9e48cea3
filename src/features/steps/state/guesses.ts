/**
 * The places at which the engine guesses what changed code means, for a handler that declares no version.
 *
 * `../unversioned/` implements them. A versioned run has none, so you can skip every `guesses?.` call when you read the
 * rest of the engine.
 */

import type { Change } from "../journal/journal.ts";
import type { Ending, Fate, StepCall } from "./step-call.ts";

/**
 * What a stored step is to a replay that has yet to reach it: one with an `outcome`, the `place` at which the job was
 * waiting or was cancelled, or `cleanUp` after that.
 */
export type Role = "outcome" | "place" | "cleanUp";

/** How a run waits for a branch that awaits something other than a step. Its driver implements this. */
export interface SlowBranchHold {
  readonly catchUp: { readonly mayHold: boolean; hold(): Promise<void> };
  staysStill(): Promise<boolean>;
  deliveryOf(call: StepCall): "deliver" | "hold" | "withhold";
}

/** The guesses of one run. */
export interface Guesses {
  /** The steps that were skipped, and returned a placeholder. */
  readonly madeUp: readonly string[];
  /** Whether a dry run has found out something about the way to the job's cancellation. */
  readonly hasFindings: boolean;
  /** Whether the replay seems to have a stored step with this role, or with any, still ahead. */
  hasAhead(role?: Role): boolean;
  /** The handler has called a step. */
  noteCalled(call: StepCall): void;
  /** A step is about to be started or cancelled. */
  noteDecided(call: StepCall, fate: Fate): void;
  /** Replaces the ordinary decision about a step. */
  fateOf(call: StepCall): Fate;
  /** Deals with a step whose fate is `guess`. Returns `undefined` if none is in the way. */
  getPast(driver: SlowBranchHold): Promise<void> | undefined;
  /** Skips a stored step without a result if it would throw before the clean-up. Returns whether it did. */
  skipIfInTheWay(call: StepCall): boolean;
  /** After the handler has ended, or has been replayed for its undos: the notes for another try, if one is needed. */
  reviewEnding(ending: Ending | undefined): Change[] | undefined;
  /** Whether a cancelled handler seems to have ended before its clean-up. */
  hasMissedPlace(): boolean;
}
