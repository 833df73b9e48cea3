/** A retry warns of what it repeats and deletes, and a rerun does not undo the steps that it has kept. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { randomSeeds } from "../current-build.ts";
import { memoryTarget } from "../target.ts";
import { checkReruns } from "./checker.ts";

it("on the embedded engine", async () => {
  const kinds = await checkReruns(memoryTarget(currentBuild()), randomSeeds(150));
  expect([...kinds]).toEqual(expect.arrayContaining(["repeats_completed", "deletes_child"]));
});

it("the checker finds the warnings that 0.11.0 lacks", async () => {
  const target = memoryTarget(await releasedBuild("0.11.0"));
  await expect(checkReruns(target, randomSeeds(150))).rejects.toThrow("without a warning");
});

it("the checker finds that 0.12.0 refunds a completed job", async () => {
  const target = memoryTarget(await releasedBuild("0.12.0"));
  await expect(checkReruns(target, randomSeeds(300))).rejects.toThrow("was undone by its rerun");
});
