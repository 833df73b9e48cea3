/** A retry warns of what it repeats and deletes, and a rerun does not undo the steps that it has kept. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkSeeds } from "./checker.ts";
import { checkReplacements } from "./replacements.ts";

it("on the embedded engine", async () => {
  const kinds = await checkSeeds(randomSeeds(150), memoryTarget(currentBuild()));
  expect(kinds).toEqual(expect.arrayContaining(["repeats_completed", "deletes_child"]));
});

it("a rerun replaces the changed children of children.run, through crashes", async () => {
  const seen = await checkReplacements(randomSeeds(150), memoryTarget(currentBuild()));
  expect(seen).toEqual(expect.arrayContaining(["crash", "refund", "blocked", "completed"]));
});

it("a rerun replaces them with Lua scripts", async () => {
  expect(await checkReplacements(fixedSeeds(4), await serverTarget("lua"))).toContain("completed");
});

it("the checker finds a missing warning", async () => {
  const target = memoryTarget(await plantedBuild("a retry does not warn of repeated work"));
  await expect(checkSeeds(randomSeeds(150), target)).rejects.toThrow("without a warning");
});

it("the checker finds the refund of a completed job", async () => {
  const target = memoryTarget(await plantedBuild("a rerun undoes the steps that it has kept"));
  await expect(checkSeeds(randomSeeds(300), target)).rejects.toThrow("was undone by its rerun");
});
