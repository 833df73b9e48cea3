/** The checker has teeth: with only the API of 0.3.0, it finds that release's faults by itself, and shrinks them. */

import { expect, it } from "vitest";
import { releasedBuild } from "../../servers/upgrade/release.ts";
import { memoryTarget } from "../guarantees/target.ts";
import { check, programFor, type Result, shrunk } from "./checker.ts";

const FAULTS = [
  "prioritiesHold",
  "lanesTakeTurns",
  "queuesTakeTurns",
  "callsDoNotLoop",
  "waitingJobsCountInTheCap",
  "waitingUsesNoAttempt",
  "permitsAreNotLeftUnused",
  "jobsWithoutPermitsAreNotHeldUp",
  "newestAddRunsLast",
];

it("finds the faults of the limiter of 0.3.0, and shrinks one to a backlog and one more add", async () => {
  const target = memoryTarget(await releasedBuild("0.3.0"));
  const found = new Map<string, Result>();
  for (let seed = 1; seed <= 500 && !FAULTS.every((rule) => found.has(rule)); seed++) {
    const result = await check(programFor(target, seed), target);
    for (const { rule } of result.violations) if (!found.has(rule)) found.set(rule, result);
  }
  expect([...found.keys()]).toEqual(expect.arrayContaining(FAULTS));

  const { program } = await shrunk(found.get("lanesTakeTurns")!, target, "lanesTakeTurns");
  expect(program.steps.length).toBeLessThanOrEqual(3);
});
