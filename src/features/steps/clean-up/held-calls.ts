/**
 * Blocks a job whose handler has not caught the failure of a child that has used up the attempts of its definition
 * (../blocking/spent-calls.ts).
 *
 * The failure is normally taken back, so that a retry goes on as if the child had been slow. That is not safe once a
 * step has reacted to it. A `finally` block that has returned the van cannot be told from a `catch` block that has
 * refunded the order, and a bulk retry would ship that order unpaid. The failure then stays, and an operator chooses.
 */

import { setsAttempts } from "../../flow/written-attempts.ts";
import { owesAnyUndo } from "../blocking/giving-up.ts";
import { afterReaction, followedOutcomes, stoppedCall } from "../blocking/spent-calls.ts";
import type { RunParts } from "../execution/run-parts.ts";
import { entryChange } from "../journal/journal.ts";
import { PREFIX } from "../journal/journal-fields.ts";
import { finalStepError } from "../journal/step-errors.ts";
import { oldFailureOrder } from "../repair/reopen-state.ts";
import { type Ending, isKind, type StepCall } from "../state/step-call.ts";
import { runAgain } from "./run-phases.ts";

/** Returns how the run ends instead, if `error` is such a failure and giving up could run an undo. */
export async function holdSpentCall(run: RunParts, error: unknown): Promise<Ending | undefined> {
  const { state, ledger, causes } = run;
  const final = finalStepError(error);
  if (final?.code !== "step_failed" || !state.version.rules.errorsBlock) return undefined;
  const name = String(final.details["step"]);
  const escaped = causes.failures.find((call) => call.name === name);
  // A retry reopens a failure from before it.
  if (escaped === undefined || oldFailureOrder(ledger.journal, name) !== undefined) return undefined;
  const [call] = await spentAmong(run, [escaped]);
  if (call === undefined || !(await mayUndo(run))) return undefined;
  const followed = followedOutcomes(ledger.journal);
  const lastFollowed = Math.max(...followed);
  const { order = 0 } = call.entry;
  // If the failure has ended the handler at once, the steps that follow later outcomes are in other branches.
  const isFollowed = state.endCauses.has(order) ? followed.has(order) : order <= lastFollowed;
  if (isFollowed || causes.isHandled(order))
    return state.cancel.reason === undefined ? { error: afterReaction(final) } : undefined;
  // The other children of a fan-out would each cost a run.
  const others = causes.failures.filter((other) => other !== call && (other.entry.order ?? 0) > lastFollowed);
  const held = [call, ...(await spentAmong(run, others))];
  return await runAgain(
    run,
    held.map(({ name, entry }) => [entryChange(name, stoppedCall(entry))]),
  );
}

async function spentAmong(run: RunParts, failed: readonly StepCall[]): Promise<StepCall<"call">[]> {
  const { tasks, host } = run;
  const calls = failed.flatMap((call) => (isKind(call, "call") && mayHold(run, call) ? call : []));
  if (calls.length === 0) return [];
  const areSpent = await tasks.during(host.children.areSpent(calls.map(({ entry }) => entry)));
  return calls.filter((_, at) => areSpent[at]);
}

/** A cancelled job waits only for a commit that nothing takes back. */
function mayHold({ state, ledger }: RunParts, { request, entry }: StepCall<"call">): boolean {
  const isIrrevocable = ledger.journal.fields.has(`${PREFIX.irrevocable}${entry.child?.id}`);
  return !setsAttempts(request.job) && (state.cancel.reason === undefined || isIrrevocable);
}

/** A workflow without a limit is set to block, or has a caller that may have undos. */
async function mayUndo({ opened, ledger, tasks, host }: RunParts): Promise<boolean> {
  if (opened.retryLimit === undefined || owesAnyUndo(ledger.journal)) return true;
  return await tasks.during(host.children.awaitsWorkflow());
}
