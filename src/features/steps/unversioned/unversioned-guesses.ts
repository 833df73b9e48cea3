/**
 * Guesses what changed code means for a handler that declares no version, and warns when it has to.
 *
 * Two journals of the same shape can need opposite actions, so no guess is always right. This is kept only for
 * released programs: add no further heuristic.
 */

import { quote } from "../../../protocol/quote.ts";
import type { RunParts } from "../execution/run-parts.ts";
import { type Change, cancelOrderOf, counterOf, hasUndos, publicName } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { Guesses, Role, SlowBranchHold } from "../state/guesses.ts";
import { type Ending, type Fate, outlastsCancel, type StepCall } from "../state/step-call.ts";
import { dryRun } from "./dry-run.ts";
import { SKIPS_MAX, withFindings } from "./findings.ts";
import { PLACEHOLDERS, placeholder } from "./placeholders.ts";
import { SkippedSteps } from "./skipped-steps.ts";

/** A cancelled job that starts a step after this many further outcomes is unlikely to be cleaning up. */
const CLEAN_UP_OUTCOMES_MAX = 10;

/** What the guesses need from their run besides its parts. */
export interface GuessOwner {
  readonly isOnPlaceholders: () => boolean;
  readonly handlerEnding: () => Ending | undefined;
  /** Ends the run as `work` says. */
  readonly finishWith: (work: Promise<Ending>) => void;
}

/** Implements {@link Guesses}. */
export class UnversionedGuesses implements Guesses {
  readonly #run: RunParts;
  readonly #owner: GuessOwner;
  readonly #skips: SkippedSteps;

  constructor(run: RunParts, owner: GuessOwner) {
    this.#run = run;
    this.#owner = owner;
    this.#skips = new SkippedSteps(run, (call, number) => {
      if (this.madeUp.includes(call.name)) this.#warn("placeholder", call.name, "got a placeholder as the result of");
      run.open.pass(call, placeholder(number, owner.isOnPlaceholders));
    });
  }

  get madeUp(): readonly string[] {
    return this.#skips.madeUp;
  }

  get hasFindings(): boolean {
    return this.#skips.findings.size > 0;
  }

  hasAhead(role?: Role): boolean {
    return this.#skips.ahead.hasAhead(role);
  }

  noteCalled({ isStored, entry }: StepCall): void {
    if (isStored) this.#skips.ahead.noteCalled(entry);
  }

  noteDecided(call: StepCall, fate: Fate): void {
    const { position, cancel } = this.#run.state;
    const { name, entry, scope } = call;
    if (call.isStored || entry.kind === "undo") return;
    if (this.#skips.ahead.seeksUndo) call.entry = { ...entry, inserted: true };
    if (fate !== "go" || entry.kind === "children") return;
    if (position.expected.size > 0 && !position.hasSlowBranch)
      this.#warn("unknown-step", name, "had not reached all its stored steps when it started");
    if (cancel.order !== undefined && entry.after - cancel.order >= CLEAN_UP_OUTCOMES_MAX && !scope.isShielded)
      this.#warn("after-cancel", name, "keeps running long after its cancellation, and has started");
  }

  fateOf(call: StepCall): Fate {
    const verdict = this.#skips.judge(call);
    return verdict === "skip" || verdict === "search" ? "guess" : verdict;
  }

  getPast(driver: SlowBranchHold): Promise<void> | undefined {
    return this.#obstacle() === undefined ? undefined : this.#skipOrSearch(driver);
  }

  skipIfInTheWay(call: StepCall): boolean {
    const isInTheWay = this.#skips.isInTheWay(call);
    if (isInTheWay) this.#skips.skip(call);
    return isInTheWay;
  }

  reviewEnding(ending: Ending | undefined): Change[] | undefined {
    const { state, ledger } = this.#run;
    const { count, ahead, firstWaits, findings } = this.#skips;
    if (state.phase === "collecting") {
      const tries = counterOf(ledger.journal, FIELD.rejectedPlaceholders) + 1;
      const wasRejected = count >= (ending === undefined ? SKIPS_MAX : 1);
      return ahead.seeksUndo && wasRejected && tries < PLACEHOLDERS
        ? [ledger.mark(FIELD.rejectedPlaceholders, String(tries))]
        : undefined;
    }
    const [expected] = state.position.nextExpected ?? [];
    // The steps that the handler called last may not have been matched yet.
    if (expected !== undefined && state.root.steps === 0)
      this.#warn("ended-early", expected, "ended before it reached its stored");
    const hasReturned = ending !== undefined && "value" in ending;
    if (!hasReturned || !state.cancel.isPending || firstWaits.length === 0 || state.position.lastOrder > 0)
      return undefined;
    // No stored step has followed these waits, so they were not from before the job's first step after all.
    const behind = firstWaits.map((call): [StepCall, "behind"] => [call, "behind"]);
    return [ledger.mark(FIELD.findings, withFindings(findings, behind))];
  }

  /**
   * It takes two of three signs: an uncalled step had done work, no dry run has seen that it was removed, and nothing
   * has cleaned up.
   */
  hasMissedPlace(): boolean {
    const { journal } = this.#run.ledger;
    const { uncalled } = this.#run.state.position;
    const findings = [...this.#skips.findings.values()];
    const hasWorkAhead = this.hasAhead("outcome") || this.hasAhead("cleanUp");
    // An undo that stays out of reach fails the clean-up by itself.
    if (!(this.hasAhead("place") || (hasWorkAhead && findings.length > 0)) || this.#skips.ahead.seeksUndo) return false;
    const cancelOrder = cancelOrderOf(journal);
    const hasCleanedUp =
      hasUndos(journal) ||
      [...journal.entries].some(([name, { after }]) => after >= cancelOrder && !uncalled.has(name));
    const isUnexplained = findings.length > 0 && !findings.includes("behind");
    return [hasWorkAhead, isUnexplained, !hasCleanedUp].filter(Boolean).length >= 2;
  }

  /** A step that may be between the replay and a stored step. A wait that goes on may lead there by itself. */
  #obstacle(): StepCall | undefined {
    const { state, waiting } = this.#run;
    const maySearch = state.cancel.isPending && ![...waiting.calls].some(outlastsCancel);
    return this.#skips.withVerdict("skip")[0] ?? (maySearch ? this.#skips.withVerdict("search")[0] : undefined);
  }

  /** Skips one step or starts a dry run, but only if the handler does not reach a stored step by itself. */
  async #skipOrSearch(driver: SlowBranchHold): Promise<void> {
    const call = (await driver.staysStill()) ? this.#obstacle() : undefined;
    if (call === undefined) return;
    if (this.#skips.judge(call) === "skip") this.#skips.skip(call);
    else if (driver.deliveryOf(call) === "hold" || (driver.catchUp.mayHold && this.#run.state.position.hasSlowBranch))
      await driver.catchUp.hold();
    else this.#owner.finishWith(dryRun(this.#run, this.#skips, this.#owner.handlerEnding));
  }

  #warn(topic: string, step: string, problem: string): void {
    const advice = "Declare step.version in its handler, so that EchoMQ stops such a job instead of guessing.";
    this.#run.host.warn(topic, `${problem} step ${quote(publicName(step))}. ${advice}`);
  }
}
