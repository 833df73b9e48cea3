/** A change of schedule neither repeats nor skips a run. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { randomSeeds } from "../current-build.ts";
import { checkSchedules } from "./checker.ts";

it("on the embedded engine", async () => {
  expect([...(await checkSchedules(currentBuild(), randomSeeds(120)))].sort()).toEqual([
    "moved",
    "moved after its end",
    "moved into the past",
    "moved while paused",
    "owed",
    "refused",
  ]);
});

it("the checker finds that 0.12.0 repeats or skips runs", async () => {
  const isOldKind = (program: object) => !/"interval"|"limit"/.test(JSON.stringify(program));
  const checked = checkSchedules(await releasedBuild("0.12.0"), randomSeeds(2000), isOldKind);
  await expect(checked).rejects.toThrow("A run is repeated or skipped");
});
