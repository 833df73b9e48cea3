/** The checker finds planted faults by itself, and shrinks them. */

import { expect, it } from "vitest";
import { plantedBuild } from "../faults/plant.ts";
import { fixedSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { findFaults, programsOf, shrunk } from "./checker.ts";

it.for([
  ["a line ignores priorities", "prioritiesHold"],
  ["a queue keeps its turn at a limiter", "queuesTakeTurns"],
  ["a job that has had a permit asks like a new one", "callsDoNotLoop"],
  ["a lane's cap leaves out the jobs in a line", "waitingJobsCountInTheCap"],
  ["a refused permit uses an attempt", "waitingUsesNoAttempt"],
  ["a line is checked too rarely", "permitsAreNotLeftUnused"],
  ["jobs wait for permits in every slot", "jobsWithoutPermitsAreNotHeldUp"],
  ["a permit is released when its job stops", "limitsHold"],
  ["a call that hangs keeps its permit", "permitsAreNotLeftUnused"],
  ["an add is dropped while its job runs", "newestAddRunsLast"],
] as const)("finds that %s", async ([fault, rule]) => {
  const target = memoryTarget(await plantedBuild(fault));
  expect([...(await findFaults(programsOf(fixedSeeds(200), target), target, [rule])).keys()]).toContain(rule);
});

it("finds that a lane keeps its turn, and shrinks that to a backlog and one more add", async () => {
  const [target, rule] = [memoryTarget(await plantedBuild("a lane keeps its turn in a line")), "lanesTakeTurns"];
  const found = await findFaults(programsOf(fixedSeeds(200), target), target, [rule]);
  const { program } = await shrunk(found.get(rule)![0]!, target, rule);
  expect(program.steps.length).toBeLessThanOrEqual(3);
});
