/** A cancelled job can be replaced at once, and a retried one keeps its data, on every engine. */

import { describe, expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { type ServerKind, serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkReplacements } from "./checker.ts";
import { generateProgram, KINDS } from "./program.ts";
import { checkVersions } from "./versions.ts";

const KIND_COUNT = Object.keys(KINDS).length;

async function checkOn(kind: ServerKind) {
  const target = await serverTarget(kind);
  await checkReplacements(randomSeeds(4 * KIND_COUNT), target);
  await checkVersions(
    randomSeeds(40).map((seed) => seed + 50_000),
    target,
  );
}

it("on the embedded engine", () => checkReplacements(randomSeeds(15 * KIND_COUNT), memoryTarget(currentBuild())));

it("versions on the embedded engine", () => checkVersions(randomSeeds(200), memoryTarget(currentBuild())));

it("with Lua scripts", () => checkOn("lua"));

it("on a cluster", () => checkOn("cluster with replicas"));

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("on a server", () => checkOn("native"));
});

it("the checker finds lost requests", async () => {
  const target = memoryTarget(await plantedBuild("an add cannot replace a cancelled job"));
  const seeds = randomSeeds(5 * KIND_COUNT).filter((seed) => generateProgram(seed, 1).kind === "replaceFinished");
  await expect(checkReplacements(seeds, target)).rejects.toThrow("the last request did");
});

it("the checker finds runs that mix two versions", async () => {
  const target = memoryTarget(await plantedBuild("an add replaces the data of a started workflow"));
  const reports: string[] = [];
  for (const seed of randomSeeds(60)) await checkVersions([seed], target).catch((error) => reports.push(String(error)));
  expect(reports.join()).toContain("replayed a step of version");
});
