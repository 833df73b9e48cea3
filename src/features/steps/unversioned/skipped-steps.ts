/** Decides which steps an unversioned replay skips on its way to a clean-up, and gives them their placeholders. */

import type { RunParts } from "../execution/run-parts.ts";
import { counterOf } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { type Fate, hasChildren, isFirstWait, outlastsCancel, type StepCall } from "../state/step-call.ts";
import { fateOf } from "../state/step-fate.ts";
import { type Findings, type Passage, readFindings, SKIPS_MAX } from "./findings.ts";
import { StepsAhead } from "./steps-ahead.ts";

/**
 * - `skip`: it returns a placeholder without running, so that the replay can reach the stored steps behind it.
 * - `search`: a dry run must find out whether stored steps are behind it.
 */
type Verdict = Fate | "skip" | "search";

/** The skips of one run. */
export class SkippedSteps {
  readonly ahead: StepsAhead;
  readonly findings: Findings;
  count = 0;
  /** The skipped steps that had no real result to give. */
  readonly madeUp: string[] = [];
  /** The skipped waits for children before the job's first step. */
  readonly firstWaits: StepCall[] = [];
  readonly #run: RunParts;
  readonly #onSkip: (call: StepCall, placeholder: number) => void;

  constructor(run: RunParts, onSkip: (call: StepCall, placeholder: number) => void) {
    const { state, ledger } = run;
    this.#run = run;
    this.#onSkip = onSkip;
    this.ahead = new StepsAhead(ledger.journal, state.position);
    this.findings = state.cancel.reason === undefined ? new Map() : readFindings(ledger.journal);
  }

  /** Returns what is to become of a step now. */
  judge(call: StepCall): Verdict {
    const { state } = this.#run;
    const { phase, cancel, position } = state;
    const { kind, after } = call.entry;
    if (phase === "collecting") return this.#judgeWhileCollecting(call);
    const isDecided = kind === "undo" || kind === "restart" || call.scope.lostBranch !== undefined;
    if (isDecided || phase === "frozen" || phase === "undoing") return fateOf(call, state);
    const passage = this.#passageOf(call);
    // No function starts on a result that is made up.
    if (passage !== undefined && isNew(call) && (!passage.mayRun || this.madeUp.length > 0)) return "skip";
    if (passage?.mayRun === true && this.ahead.hasAhead()) call.isSpared = true;
    if (outlastsCancel(call)) return "go";
    // If a deploy has removed the cancelled step, the cancellation is thrown anew, but clean-up that had begun goes on.
    const isBegunCleanUp = call.isStored && after >= position.cancelOrder;
    if (isBegunCleanUp && cancel.order !== undefined) return "go";
    if (!cancel.isPending || phase === "ending" || kind === "race" || call.isReadyToThrow === true)
      return fateOf(call, state);
    if (isBegunCleanUp) return "hold";
    if (!this.#mayHidePlace(call)) return fateOf(call, state);
    return isFirstWait(call) ? "skip" : "search";
  }

  /** The idle steps with a verdict. Those that have taken the position of an uncalled stored step come first. */
  withVerdict(verdict: Verdict): StepCall[] {
    const calls = this.#run.open.idle.filter((call) => this.judge(call) === verdict);
    if (calls.length < 2) return calls;
    const indexes = new Set([...this.#run.state.position.uncalled.values()].map(({ index }) => index));
    return calls.sort((a, b) => Number(indexes.has(b.entry.index)) - Number(indexes.has(a.entry.index)));
  }

  /** Whether a step without a result is one that a deploy has put before the clean-up, so that it must not throw. */
  isInTheWay(call: StepCall): boolean {
    const { entry } = call;
    const { ahead } = this;
    if (entry.state === "failed" && this.#passageOf(call) !== undefined) return true;
    return (
      this.#run.state.phase === "collecting" && ahead.mayHideUndo(entry) && ahead.seeksUndo && !ahead.leadsToUndo(entry)
    );
  }

  /** Lets an idle step return a placeholder. Waits for children before the first step end together. */
  skip(call: StepCall, placeholder: number = this.#placeholderFor(call)): void {
    const { open } = this.#run;
    const firstWaits = isFirstWait(call)
      ? open.idle.filter((each) => isFirstWait(each) && this.judge(each) === "skip")
      : [];
    this.count += 1;
    if (firstWaits.length === 0) this.madeUp.push(call.name);
    this.firstWaits.push(...firstWaits);
    for (const each of new Set([...firstWaits, call])) this.#onSkip(each, placeholder);
  }

  #passageOf({ name }: StepCall): Passage | undefined {
    const finding = this.findings.get(name);
    return typeof finding === "object" ? finding : undefined;
  }

  #placeholderFor(call: StepCall): number {
    return this.#passageOf(call)?.placeholder ?? counterOf(this.#run.ledger.journal, FIELD.rejectedPlaceholders);
  }

  /** Whether a deploy may have put this step before the place of a pending cancellation. */
  #mayHidePlace(call: StepCall): boolean {
    if (!isNew(call) || !this.#run.state.cancel.isSeeking || this.findings.has(call.name)) return false;
    return this.ahead.hasAhead() && this.findings.size + this.firstWaits.length < SKIPS_MAX;
  }

  /** A step that a deploy has added may precede one that must be undone, whether or not it has started since. */
  #judgeWhileCollecting(call: StepCall): Verdict {
    const { position } = this.#run.state;
    if (this.count >= SKIPS_MAX) return "hold";
    // Children that ended before the job's first step have no entry.
    if (isNew(call) && call.entry.kind === "children" && position.lastOrder === 0 && position.outcomesLeft > 0)
      return "skip";
    if (!(isNew(call) || this.ahead.mayHideUndo(call.entry)) || !this.ahead.seeksUndo) return "hold";
    return call.isStored && hasChildren(call) && call.isReadyToThrow !== true ? "cancel" : "skip";
  }
}

/** Whether the handler calls a step that no run is known to have started. */
function isNew({ isStored, hasStarted, entry }: StepCall): boolean {
  return !isStored && hasStarted !== true && entry.kind !== "undo" && entry.kind !== "restart";
}
