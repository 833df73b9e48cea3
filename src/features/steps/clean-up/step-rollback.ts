/**
 * Implements `step.rollback`.
 *
 * Its entry is stored before its undos run, and fixes which steps they cover: those that had ended by then.
 */

import { owesUndo } from "../journal/journal.ts";
import type { StepRun } from "../replay/step-run.ts";
import type { Scope } from "../replay/step-scope.ts";
import { invalidStep } from "../step-errors.ts";
import { CLEAN_UP_MS_DEFAULT } from "./run-phases.ts";

/** Runs the undos so far, and throws the error of the first one that fails. */
export async function runRollback(run: StepRun, name: string, scope: Scope): Promise<void> {
  const cause = run.causes.current;
  const { ledger, conditions, undos, state } = await run.parts;
  const { journal } = ledger;
  // Parallel work could otherwise have its effect after the undos. A cancellation does not end it inside a shield.
  await conditions.until(
    () => run.openWork === 0 || journal.entries.has(name) || (state.cancel.isPending && scope.isShielded),
  );
  run.causes.current = cause;
  const errors = await run.shield(scope, async (own) => {
    await run.call(name, { kind: "rollback" }, own);
    const { after = 0 } = journal.entries.get(name) ?? {};
    const covered = [...journal.entries].flatMap(([step, { order = after + 1 }]) => (order <= after ? [step] : []));
    const isUncalled = (step: string) => state.position.uncalled.has(step) && owesUndo(journal, step);
    // A parallel branch that awaits something other than a step may have yet to declare its undo.
    if (covered.some(isUncalled)) await conditions.until(() => !covered.some(isUncalled), CLEAN_UP_MS_DEFAULT / 2);
    const failures = await undos.run(undos.named(covered), name);
    const left = covered.filter((step) => owesUndo(journal, step));
    return [
      ...failures,
      ...left.map((step) => invalidStep(step, "was not undone, because the handler no longer declares its undo")),
    ];
  });
  if (errors.length > 0) throw errors[0] as Error;
}
