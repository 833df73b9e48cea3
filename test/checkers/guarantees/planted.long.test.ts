/** The checker finds planted faults by itself, and shrinks them. */

import { expect, it } from "vitest";
import { plantedBuild } from "../faults/plant.ts";
import { fixedSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { findFaults, programFor, shrunk } from "./checker.ts";
import { freezingTarget } from "./freezes.ts";
import { freezingProgram } from "./freezing-programs.ts";

/** Each row ends with the features that every program has, which shortens the search. */
it.for([
  ["a parent starts after its first child", "requiredChildrenCompleteFirst", ["flow", "slow"]],
  ["a parent is never released", "everyJobFinishes", []],
  ["a waiting parent does not hold its lane", "exclusivityLastsBetweenRuns", ["spawn", "ordered lane", "lane"]],
  ["a timeout strikes at half its time", "timeoutsStartWithTheHandler", []],
  ["a requeue uses an attempt", "onlyHandlersUseAttempts", []],
  ["a start does not end a job's expiry", "expiryRunsUntilTheStart", []],
  ["a logger gets an error whole", "logsHoldNoSecret", ["fail"]],
] as const)("finds that %s", async ([fault, rule, features]) => {
  const target = memoryTarget(await plantedBuild(fault));
  const programs = Iterator.from(fixedSeeds(500)).map((seed) => programFor(target, seed, features));
  expect([...(await findFaults(programs, target, [rule])).keys()]).toContain(rule);
});

it("shrinks a fault to a few steps", async () => {
  const [target, rule] = [memoryTarget(await plantedBuild("a parent is never released")), "everyJobFinishes"];
  const programs = Iterator.from(fixedSeeds(500)).map((seed) => programFor(target, seed));
  const { program } = await shrunk((await findFaults(programs, target, [rule])).get(rule)![0]!, target, rule);
  expect(program.steps.length).toBeLessThanOrEqual(6);
});

it("finds the harm that freezes do to a lone worker which does not notice them", async () => {
  const target = freezingTarget(await plantedBuild("stalls of the event loop go unnoticed"));
  const rules = [
    "freezesCauseNoTimeout",
    "freezesHideNoResult",
    "loneWorkersKeepTheirJobs",
    "loneWorkersRepeatNothing",
  ];
  const programs = Iterator.from(fixedSeeds(500)).map((seed) => freezingProgram(target, seed, { isAlone: true }));
  expect([...(await findFaults(programs, target, rules)).keys()]).toEqual(expect.arrayContaining(rules));
});
