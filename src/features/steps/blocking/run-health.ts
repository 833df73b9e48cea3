/** Tells from the open steps of a run whether an error blocks its job. */

import { errorText } from "../../../core/support/error-text.ts";
import { quote } from "../../../protocol/quote.ts";
import { publicName, type StepEntry } from "../journal/journal.ts";
import type { RunParts } from "../replay/run-parts.ts";
import { hasChildren, hasLost, type StepCall } from "../replay/step-call.ts";
import { stepFailed } from "../step-errors.ts";
import { type Failing, isBlocking, type StepHealth } from "./exhausted-steps.ts";
import { failingStateOf } from "./failing-state.ts";

/** Describes the open steps of a run. Of several that block it, one that waits for an operator matters most. */
export function healthOf({ open, waiting }: RunParts): StepHealth {
  const calls = [...waiting.calls, ...open.idle.filter((call) => open.fateOf(call) === "go")];
  const blocking = calls.filter((call) => isBlocking(call.entry) && !hasLost(call));
  const worst = blocking.find(({ entry }) => entry.stopped !== undefined) ?? blocking[0];
  // A job without a version may not store its wait, which can then be of any age.
  const since = calls
    .filter(hasChildren)
    .reduce(
      (at, { entry, isStored }) => Math.min(at, isStored || entry.kind === "call" ? entry.startedAt : 0),
      Infinity,
    );
  return {
    now: Math.ceil(waiting.now),
    failing: worst && failingOf(worst),
    childrenSince: since === Infinity ? undefined : since,
  };
}

/**
 * Whether a job that an error has blocked stays listed while it runs. It does until a step has ended and nothing is
 * left of what blocked it, so that a try which fails again is no new block.
 */
export function staysBlocked({ opened, ledger }: RunParts): boolean {
  const state = opened.blocks === true ? failingStateOf(ledger.journal) : undefined;
  if (state === undefined) return false;
  const isCause = (entry: StepEntry) =>
    isBlocking(entry) || (state.of === "child" && entry.state === "waiting" && hasChildren({ entry }));
  return !ledger.hasNewOutcome || [...ledger.journal.entries.values()].some(isCause);
}

function failingOf({ name, entry }: StepCall): Failing {
  const { kind, child, stopped } = entry;
  const failure = stepFailed(name, entry);
  return {
    subject: `${kind === "undo" ? "The undo of step" : "Step"} ${quote(publicName(name))}`,
    error: errorText(failure.cause ?? failure),
    expected: publicName(name),
    child: child && { id: child.substituteId ?? child.id, queueName: child.queueName },
    stopped,
  };
}
