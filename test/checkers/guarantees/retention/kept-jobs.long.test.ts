/** No count deletes a job that asked to be kept, and a queue's stored age applies to the jobs that it already keeps. */

import { describe, expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { type ServerKind, serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { keptJobs } from "./kept-jobs.ts";

async function checkServer(kind: ServerKind): Promise<void> {
  await keptJobs.checkSeeds(randomSeeds(rounds(8)), await serverTarget(kind));
}

it("random programs keep what they should on the embedded engine", async () => {
  const met = await keptJobs.checkSeeds(randomSeeds(rounds(25)), memoryTarget(currentBuild()));
  expect(met).toEqual(expect.arrayContaining(["prefetch", "crashed", "raised", "lowered", "burst"]));
});

it("random programs keep what they should with Lua scripts", () => checkServer("lua"));

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("random programs keep what they should", () => checkServer("native"));
});

it.each([
  { fault: "a count deletes kept jobs", rules: ["keptJobsStay"] },
  { fault: "kept jobs stop a count", rules: ["countsStillBound"] },
  { fault: "kept jobs outrun a count", rules: ["countsKeepUp"] },
  { fault: "a stored age applies only to later jobs", rules: ["raisedAgeApplies", "loweredAgeApplies"] },
] as const)("the checker finds that $fault", async ({ fault, rules }) => {
  const target = memoryTarget(await plantedBuild(fault));
  const found = await keptJobs.findFaults(keptJobs.programsOf(fixedSeeds(30), target), target, rules);
  expect([...found.keys()]).toEqual(expect.arrayContaining([...rules]));
});
