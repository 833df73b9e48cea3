/** Old data never runs after newer data, on every engine. */

import { describe, expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { type ServerKind, serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkSeeds, findFaults, programsOf } from "./checker.ts";

const checkOn = async (kind: ServerKind) => void (await checkSeeds(randomSeeds(16), await serverTarget(kind)));

it("on the embedded engine", async () => {
  const situations = await checkSeeds(randomSeeds(150), memoryTarget(currentBuild()));
  expect(situations.toSorted()).toEqual([
    "a bulk retry skips",
    "a holder runs before its newer data",
    "a new job inherits a wait",
    "a new job replaces a started one",
    "a single retry is refused",
  ]);
});

it("with Lua scripts", () => checkOn("lua"));

it("on a cluster", () => checkOn("cluster"));

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("on a server", () => checkOn("native"));
});

it.for([
  ["an add misses the dead job of its ID", "oldDataNeverRunsLast"],
  ["a retried holder follows its newer data", "oldDataNeverRunsLast"],
  ["new data keeps a started job's ID", "eachVersionHasItsOwnId"],
  ["new data ends a provider's wait", "aProvidersWaitIsKept"],
] as const)("the checker finds that %s", async ([fault, rule]) => {
  const target = memoryTarget(await plantedBuild(fault));
  expect([...(await findFaults(programsOf(fixedSeeds(300), target), target, [rule])).keys()]).toContain(rule);
});
