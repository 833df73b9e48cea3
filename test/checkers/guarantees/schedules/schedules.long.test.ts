/** A change of schedule neither repeats nor skips a run. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { checkAll, checkSeeds } from "./checker.ts";
import { programFor } from "./program.ts";

it("on the embedded engine", async () => {
  expect((await checkSeeds(randomSeeds(120), currentBuild())).map(String).sort()).toEqual([
    "a new time of day",
    "moved",
    "moved after its end",
    "moved into the past",
    "moved while paused",
    "owed",
    "refused",
  ]);
});

it.each(["a new time zone restarts a schedule", "a new time of day restarts a schedule"] as const)(
  "the checker finds that %s",
  async (fault) => {
    // With a limit, the checker would first find that the limit is not kept.
    const programs = randomSeeds(2000)
      .map(programFor)
      .filter((program) => !JSON.stringify(program).includes('"limit"'));
    const checked = checkAll(programs, await plantedBuild(fault));
    await expect(checked).rejects.toThrow("A run is repeated or skipped");
  },
);
