/** The checker finds planted faults by itself, and shrinks them. */

import { expect, it } from "vitest";
import { plantedBuild } from "../faults/plant.ts";
import { freezingTarget } from "../guarantees/freezes.ts";
import { fixedSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { findFaults, programFor, programsOf, shrunk } from "./checker.ts";
import { FROZEN_ALONE, PAUSING, RACING, STALLED } from "./generator.ts";
import { nodesOf } from "./program.ts";

it.for([
  ["a cancellation aborts the signal during a replay", "replayHasALiveSignal", {}],
  ["a cancellation kills a workflow without a run", "cancellationsAreThrown", {}],
  ["a cancelled call does not wait for its child", "childrenEndFirst", {}],
  ["a clean-up stops after its first step", "cleanUpFinishes", {}],
  ["a workflow that catches its cancellation completes", "cancelledJobsDie", {}],
  ["a retry keeps the failure", "retriesReopenTheFailure", {}],
  ["a retry renews the key of a failed step", "keysAndChildrenAreKept", {}],
  ["a retry keeps the steps after its first", "laterStepsRunAgain", {}],
  ["a replay cannot pause", "onlyChangedCodeBlocks", PAUSING],
  ["a closing worker holds back a branch of a race", "closingWorkersLetRacesGoOn", RACING],
  ["a late write is accepted", "removedJobsStayAway", STALLED],
] as const)("finds that %s", async ([fault, rule, choices]) => {
  const target = memoryTarget(await plantedBuild(fault));
  const programs = Iterator.from(fixedSeeds(500)).map((seed) => programFor(target, seed, choices));
  expect([...(await findFaults(programs, target, [rule])).keys()]).toContain(rule);
});

it("finds that a bulk retry skips nothing, and shrinks that to a few steps", async () => {
  const [target, rule] = [memoryTarget(await plantedBuild("a bulk retry skips nothing")), "bulkRetriesSkipRollbacks"];
  const found = await findFaults(programsOf(fixedSeeds(1000), target), target, [rule]);
  const { program } = await shrunk(found.get(rule)![0]!, target, rule);
  expect(nodesOf(program.code).length).toBeLessThanOrEqual(4);
});

it("finds the harm that freezes do to a lone worker which does not notice them", async () => {
  const target = freezingTarget(await plantedBuild("stalls of the event loop go unnoticed"));
  const rules = ["freezesCauseNoTimeout", "loneWorkersKeepTheirJobs", "outcomesHaveACause"];
  const programs = Iterator.from(fixedSeeds(500)).map((seed) => programFor(target, seed, FROZEN_ALONE));
  expect([...(await findFaults(programs, target, rules)).keys()]).toEqual(expect.arrayContaining(rules));
});
