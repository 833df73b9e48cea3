/**
 * Tells whether the `catch` and `finally` blocks of a cancelled job have failed, or may never have run.
 */

import { errorBytes } from "../../../core/support/error-text.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { type Change, cancelOrderOf, hasUndos } from "../journal/journal.ts";
import type { RunParts } from "../replay/run-parts.ts";
import { finalStepError, stepFailed } from "../step-errors.ts";

const MISSED_PLACE =
  "The handler did not reach the step at which the job was cancelled, and may have skipped its clean-up";

/** Returns the changes that record what went wrong, after the handler has ended with `error`. */
export function problemMarks(run: RunParts, error: unknown, isCancel: boolean): Change[] {
  const { ledger, state } = run;
  const isMissed = hasMissedPlace(run);
  const { isPending } = state.cancel;
  let failure = isPending ? undefined : failureInCleanUp(run, error);
  const goal = isPending ? "cancellation" : "clean-up";
  if (!isCancel && state.position.hasAhead(isPending ? undefined : "cleanUp"))
    failure ??= `The handler failed before it reached the ${goal}: ${causeText(error)}`;
  if (failure === undefined && !isMissed)
    return ledger.journal.fields.has("w:unclean") ? [ledger.mark("w:unclean", "")] : [];
  return [ledger.mark("w:unclean", errorBytes(failure ?? MISSED_PLACE)), ledger.mark("w:missed", isMissed ? "1" : "")];
}

function failureInCleanUp({ state, ledger, causes }: RunParts, error: unknown): string | undefined {
  const { order = Number.POSITIVE_INFINITY } = state.cancel;
  for (const [name, entry] of ledger.journal.entries) {
    const isUnhandled = entry.state === "failed" && !causes.isHandled(entry.order ?? 0);
    if (entry.after >= order && isUnhandled) return stepFailed(name, entry).message;
  }
  const final = finalStepError(error);
  const failed = ledger.journal.entries.get(String(final?.details["step"]));
  return final !== undefined && (failed?.after ?? order) >= order ? final.message : undefined;
}

/**
 * Whether the handler has ended before stored steps whose clean-up may still be in the code. It takes two of three
 * signs: one of those steps had done work, no dry run has seen that they were removed, and nothing has cleaned up.
 */
function hasMissedPlace({ state: { cancel, position }, ledger: { journal } }: RunParts): boolean {
  const findings = [...cancel.findings.values()];
  const hasWorkAhead = position.hasAhead("outcome") || position.hasAhead("cleanUp");
  // An undo that stays out of reach fails the clean-up by itself.
  if (!(position.hasAhead("place") || (hasWorkAhead && findings.length > 0)) || position.seeksUndo) return false;
  const cancelOrder = cancelOrderOf(journal);
  const hasCleanedUp =
    hasUndos(journal) ||
    [...journal.entries].some(([name, { after }]) => after >= cancelOrder && !position.uncalled.has(name));
  const isUnexplained = findings.length > 0 && !findings.includes("behind");
  return [hasWorkAhead, isUnexplained, !hasCleanedUp].filter(Boolean).length >= 2;
}
