/** A dead job holds its ordered lane, and singleton jobs never overlap, on every engine. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { heldLanes } from "./checker.ts";

it("the rules hold on the embedded engine", async () => {
  const situations = await heldLanes.checkSeeds(randomSeeds(60), memoryTarget(currentBuild()));
  expect([...situations]).toEqual(
    expect.arrayContaining(["retry", "retryJobs", "cancel", "remove", "removeJobs", "fails", "step fails", "crashes"]),
  );
});

it("the rules hold with Lua scripts", async () => {
  await heldLanes.checkSeeds(randomSeeds(8), await serverTarget("lua"));
});

it.skipIf(whyNoNative())(withReason("the rules hold with the native module", whyNoNative()), async () => {
  await heldLanes.checkSeeds(randomSeeds(8), await serverTarget("native"));
});

it.each([
  ["the crash limit opens an ordered lane", "A job started past a gap"],
  ["a retried holder goes last", "A job started past a gap"],
  ["a singleton job takes its lane's own limit", "Singleton jobs overlapped"],
] as const)("the checker finds that %s", async (fault, report) => {
  const target = memoryTarget(await plantedBuild(fault));
  await expect(heldLanes.checkSeeds(fixedSeeds(20), target)).rejects.toThrow(report);
});
