/** No removal, retry or default loses a workflow's work, unless the caller says so. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { bulkActions } from "./bulk-actions.ts";
import { checkSeeds, findFaults } from "./checker.ts";
import { generateProgram } from "./program.ts";

it("on the embedded engine", async () => {
  await checkSeeds(randomSeeds(100), currentBuild());
});

it.for([
  ["a message's key is forgotten at once", "a key is remembered for three days"],
  ["no completed workflow is kept", "a completed workflow stays"],
  ["a dropped step goes unnoticed", "a dropped step blocks its job"],
  ["a dead job discards a message", "a dead job keeps a message"],
  ["a filter ignores a missing value", "a filter with a missing value is refused"],
  ["a retry goes on after a refund in a catch block", "a refunded order does not ship"],
  ["a retry discards messages", "an approval is dropped only on request"],
  ["a removal takes a job that owes an undo", "a job that owes an undo stays"],
] as const)("the checker finds that %s", async ([fault, rule]) => {
  const programs = fixedSeeds(60).map((seed) => ({ ...generateProgram(seed), isForced: false }));
  const found = await findFaults(programs, await plantedBuild(fault), [rule]);
  expect([...found.keys()]).toContain(rule);
});

it("bulk actions on a tenant keep its refunds, and reach its jobs by name", async () => {
  await bulkActions.checkSeeds(randomSeeds(100), currentBuild());
});

it.for([
  ["a bulk action takes a refund", "each cancelled order is refunded once"],
  ["a drain takes a refund", "each cancelled order is refunded once"],
  ["a bulk action misses jobs by name", "no other job of the tenant runs"],
] as const)("the checker finds that %s", async ([fault, rule]) => {
  await expect(bulkActions.checkSeeds(fixedSeeds(40), await plantedBuild(fault))).rejects.toThrow(rule);
});
