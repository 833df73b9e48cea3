/** Runs tests with one mutant switched on, until one of them catches it. */

import { type Batch, batchesOf, hasPassed, type TimedTest } from "./batches.ts";
import { BATCH_MS } from "./test-order.ts";
import type { Tester } from "./tester.ts";

type Runner = Pick<Tester, "run" | "endWorker">;

interface Trial {
  readonly id: string;
  /** It runs while its module loads, so switching it on or off takes a new worker. */
  readonly isStatic: boolean;
  /** No further batch starts after tests that take this long without the mutant. */
  readonly budgetMs: number;
}

export interface TrialResult {
  /** The file and the message of the test that caught it. */
  readonly caughtBy: string | undefined;
  /** The IDs of the tests that did not. */
  readonly missedBy: readonly string[];
}

export async function tryMutant(tester: Runner, tests: readonly TimedTest[], trial: Trial): Promise<TrialResult> {
  const needsWorker = trial.isStatic && tests.length > 0;
  if (needsWorker) await tester.endWorker();
  const result = await runTests(tester, tests, trial);
  if (needsWorker) await tester.endWorker();
  return result;
}

async function runTests(tester: Runner, tests: readonly TimedTest[], trial: Trial): Promise<TrialResult> {
  const times = new Map(tests.map(({ id, timeSpentMs }) => [id, timeSpentMs]));
  const missedBy: string[] = [];
  let spentMs = 0;
  for (const batch of batchesOf(tests)) {
    if (spentMs > trial.budgetMs) break;
    spentMs += batch.testIds.reduce((sum, id) => sum + (times.get(id) ?? 0), BATCH_MS);
    const outcome = await tester.run({ ...batch, mutant: trial.id });
    if (!hasPassed(outcome)) {
      const { testId, message = "timeout" } = outcome.failure ?? {};
      if (await isConfirmed(tester, { ...batch, testIds: testId === undefined ? batch.testIds : [testId] }, trial))
        return { caughtBy: `${batch.file}: ${message.split("\n")[0]}`, missedBy };
      await tester.endWorker();
    }
    missedBy.push(...batch.testIds);
  }
  return { caughtBy: undefined, missedBy };
}

/**
 * A busy machine or an earlier mutant's leftovers can fail a test too. A failure or timeout therefore counts only if
 * the tests then pass without the mutant, under the same time limit, and fail with it again.
 */
async function isConfirmed(tester: Runner, batch: Batch, { id, isStatic }: Trial): Promise<boolean> {
  if (isStatic || !hasPassed(await tester.run(batch))) {
    await tester.endWorker();
    if (!hasPassed(await tester.run(batch))) return false;
  }
  if (isStatic) await tester.endWorker();
  return !hasPassed(await tester.run({ ...batch, mutant: id }));
}
