/** The checker has teeth: it finds the faults of earlier releases by itself, and shrinks them. */

import { expect, it } from "vitest";
import { releasedBuild } from "../../servers/upgrade/release.ts";
import { freezingTarget } from "../guarantees/freezes.ts";
import { memoryTarget } from "../guarantees/target.ts";
import { check, programFor, type Result, shrunk } from "./checker.ts";
import { FROZEN_ALONE, PAUSING, RACING, STALLED } from "./generator.ts";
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

it.for([
  { fault: "pauses that add up to a timeout", choices: PAUSING, rule: "onlyChangedCodeBlocks" },
  { fault: "a close that decides a race", choices: RACING, rule: "closingWorkersLetRacesGoOn" },
  { fault: "a late write that adds a child again", choices: STALLED, rule: "removedJobsStayAway" },
])("finds $fault in 0.5.0", async ({ choices, rule }) => {
  const target = memoryTarget(await releasedBuild("0.5.0"));
  const broken = new Set<string>();
  for (let seed = 1; seed <= 200 && !broken.has(rule); seed++)
    for (const each of (await check(programFor(target, seed, choices), target)).violations) broken.add(each.rule);
  expect(broken).toContain(rule);
});

it("finds that freezes harm most workflows of a lone worker in 0.9.0", { timeout: 600_000 }, async () => {
  const target = freezingTarget(await releasedBuild("0.9.0"));
  const results: Result[] = [];
  for (let seed = 1; seed <= 120; seed++) results.push(await check(programFor(target, seed, FROZEN_ALONE), target));
  expect(results.filter(({ violations }) => violations.length > 0).length).toBeGreaterThan(60);
  expect(results.flatMap(({ violations }) => violations.map(({ rule }) => rule))).toEqual(
    expect.arrayContaining(["freezesCauseNoTimeout", "loneWorkersKeepTheirJobs", "outcomesHaveACause"]),
  );
});
