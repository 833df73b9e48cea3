/**
 * Finds out where the unknown steps of a cancelled job stand, without starting any.
 *
 * A deploy may have added such a step before the place where the job was, and the replay must get past it to reach the
 * clean-up. Or it has removed that place, and the step must not run. A dry run tells the two apart: it skips unknown
 * steps until the handler calls a stored one, or ends. It stores its findings, and the job is replayed again.
 */

import { replayLimitMs, runAgain } from "../clean-up/run-phases.ts";
import type { RunParts } from "../execution/run-parts.ts";
import { counterOf } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { Role } from "../state/guesses.ts";
import type { Ending, StepCall } from "../state/step-call.ts";
import { type Finding, SKIPS_MAX, withFindings } from "./findings.ts";
import { PLACEHOLDERS } from "./placeholders.ts";
import type { SkippedSteps } from "./skipped-steps.ts";

/** How long a branch that awaits something other than a step gets before a step of another branch is skipped. */
const TURN_MS = 200;

/** How long it gets if the other branches are at stored steps. */
const BRANCH_MS = 5000;

/** What a dry run has seen. */
interface Trace {
  /** The kind of stored step that the handler reached, or why it reached none. */
  end: Role | "returned" | "threw" | "endless";
  /** Skipped steps that each led to the next, up to the latest. */
  chain: readonly StepCall[];
  skips: number;
  /** Whether the handler took its time after a skip, so that what followed may have come from another branch. */
  wasSlow: boolean;
}

/** Makes the rest of this run a dry run, and returns how the run ends. */
export async function dryRun(
  run: RunParts,
  skipped: SkippedSteps,
  handlerEnding: () => Ending | undefined,
): Promise<Ending> {
  const { state, ledger } = run;
  const { position } = state;
  const unknown = skipped.withVerdict("search");
  const hasOutcome = skipped.ahead.hasAhead("outcome");
  const inSequence = position.hasSlowBranch
    ? []
    : unknown.filter(({ entry }) => skipped.ahead.mayPrecedeOutcome(entry));
  const tries = counterOf(ledger.journal, FIELD.rejectedPlaceholders);
  state.phase = "frozen";
  const { end, chain, skips, wasSlow } = await skipAhead(run, { skipped, unknown, placeholder: tries }, handlerEnding);
  // Reaching a stored clean-up step does not show that the cancelled step is still in the code. If a deploy has removed
  // that step, the handler runs on to its `finally` block and calls the clean-up there. So it counts as a return.
  const hasReturned = end === "returned" || end === "cleanUp" || ledger.journal.fields.has(FIELD.dryRunReturned);
  let findings: [StepCall, Finding][] = [];
  if (end === "outcome" || end === "place") {
    const isCertain = !wasSlow || (skips === chain.length && inSequence.some((call) => call === chain[0]));
    // The unknown steps lead to a stored one, so a deploy has added them, and their functions may run. But if the
    // handler has passed a completed step without calling it, one of them may be that step renamed, and must not run
    // again.
    findings = findingsOnTheWay(chain, isCertain && (end === "outcome" || !hasOutcome), tries);
  } else if (hasOutcome ? tries + 1 >= PLACEHOLDERS : end === "returned" || tries > 0) {
    // The last placeholder passes most checks of the handler's, so it is used only to reach a completed step. If the
    // handler has rejected them all, only a real result leads to the undos.
    const needsResult = hasOutcome && !hasReturned && end === "threw" && position.lacksUndo && chain.every(isFunction);
    findings = needsResult
      ? findingsOnTheWay(chain.slice(0, 1), true, tries)
      : unknown.map((call) => [call, hasReturned ? "behind" : "unclear"]);
  }
  const isOver = findings.length > 0;
  const marks = [
    ledger.mark(FIELD.findings, withFindings(skipped.findings, findings)),
    ledger.mark(FIELD.rejectedPlaceholders, isOver ? "" : String(tries + 1)),
    ledger.mark(FIELD.dryRunReturned, hasReturned && !isOver ? "1" : ""),
  ];
  return await runAgain(run, [marks]);
}

/** Skips one step at a time, so that it is known which of them led to a stored step. */
async function skipAhead(
  { state, open, conditions, sideCalls, host, opened }: RunParts,
  { skipped, unknown, placeholder }: { skipped: SkippedSteps; unknown: readonly StepCall[]; placeholder: number },
  handlerEnding: () => Ending | undefined,
): Promise<Trace> {
  const reached = skipped.ahead.watch();
  const seen = new Set(open.unstored);
  const successors = () => open.unstored.filter((call) => !seen.has(call));
  const hasMoved = () => reached() !== undefined || handlerEnding() !== undefined || successors().length > 0;
  const limitMs = replayLimitMs(opened);
  const trace: Trace = { end: "returned", chain: [], skips: 0, wasSlow: false };
  const queue = unknown.map((call) => ({ call, chain: [call] }));
  for (const { call, chain } of queue) {
    if (call.entry.kind === "restart") break;
    if (++trace.skips > SKIPS_MAX) return { ...trace, end: "endless" };
    trace.chain = chain;
    host.extendTimeout(2 * limitMs + BRANCH_MS);
    skipped.skip(call, placeholder);
    await conditions.until(() => !sideCalls.isBusy, limitMs);
    const patienceMs = trace.skips < queue.length ? TURN_MS : state.root.steps > 0 ? BRANCH_MS : limitMs;
    if (!hasMoved() && (await conditions.until(hasMoved, patienceMs))) trace.wasSlow = true;
    const ending = handlerEnding();
    const end = reached() ?? (ending && ("error" in ending ? "threw" : "returned"));
    if (end !== undefined) return { ...trace, end };
    for (const next of successors()) {
      seen.add(next);
      queue.push({ call: next, chain: [...chain, next] });
    }
  }
  return trace;
}

/** Functions run if they may, because later code and the clean-up can need their results. */
function findingsOnTheWay(chain: readonly StepCall[], mayRun: boolean, placeholder: number): [StepCall, Finding][] {
  return chain.map((call) => [call, { mayRun: mayRun && isFunction(call), placeholder }]);
}

function isFunction({ entry }: StepCall): boolean {
  return entry.kind === "run";
}
