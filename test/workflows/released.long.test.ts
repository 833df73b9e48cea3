/** The checker has teeth: with only the API of 0.3.0, it finds that release's faults by itself, and shrinks them. */

import { expect, it } from "vitest";
import { memoryTarget } from "../guarantees/target.ts";
import { releasedBuild } from "../upgrade/release.ts";
import { check, programFor, type Result, shrunk } from "./checker.ts";
import { nodesOf } from "./program.ts";

const FAULTS = {
  "a cancellation has a place in the journal": ["replayHasALiveSignal", "cancellationsAreThrown", "childrenEndFirst"],
  "clean-up is an ordinary run": ["cleanUpFinishes", "cancelledJobsDie"],
  "no retry goes forward over a rollback": [
    "bulkRetriesSkipRollbacks",
    "retriesReopenTheFailure",
    "keysAndChildrenAreKept",
    "laterStepsRunAgain",
  ],
};

it("finds the faults of 0.3.0 in cancellation, clean-up and retries, and shrinks one to a few steps", async () => {
  const target = memoryTarget(await releasedBuild("0.3.0"));
  const wanted = Object.values(FAULTS).flat();
  const found = new Map<string, Result>();
  for (let seed = 1; seed <= 3000 && !wanted.every((rule) => found.has(rule)); seed++) {
    const result = await check(programFor(target, seed), target);
    for (const { rule } of result.violations) if (!found.has(rule)) found.set(rule, result);
  }
  expect([...found.keys()]).toEqual(expect.arrayContaining(wanted));

  const { program } = await shrunk(found.get("bulkRetriesSkipRollbacks")!, target, "bulkRetriesSkipRollbacks");
  expect(nodesOf(program.code).length).toBeLessThanOrEqual(4);
});
