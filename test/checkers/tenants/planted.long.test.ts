/** The checker of tenants finds faults that are planted in the erasure. */

import { expect, it } from "vitest";
import { plantedBuild } from "../faults/plant.ts";
import { fixedSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { findFaults, programsOf } from "./checker.ts";

it.for([
  ["an erasure leaves the children", "nothingRemains"],
  ["an erasure leaves the names", "nothingRemains"],
  ["an erasure takes a refund job", "chargesAreRefundedOrNamed"],
  ["an erasure takes every scheduler", "otherTenantsDoNotChange"],
] as const)("%s", async ([fault, rule]) => {
  const target = memoryTarget(await plantedBuild(fault));
  const found = await findFaults(programsOf(fixedSeeds(200), target), target, [rule]);
  expect([...found.keys()]).toContain(rule);
});
