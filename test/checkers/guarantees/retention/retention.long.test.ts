/** Default retention deletes no failure that is under a week old, and keeps 10,000 of the older ones at most. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { checkProgram, checkSeeds } from "./checker.ts";
import { type Episode, HOUR_MS } from "./program.ts";

it("random outages keep the rules of default retention", async () => {
  await checkSeeds(randomSeeds(rounds(15)), currentBuild());
});

it("the checker finds that recent failures are deleted, and old ones stay", async () => {
  const episode: Episode = { deaths: ["error"], outageJobs: 10_500, quietMs: HOUR_MS, isWorkedOn: true };
  const episodes = [episode, { ...episode, quietMs: 200 * HOUR_MS }];
  const { violations } = await checkProgram(
    { seed: 0, episodes },
    await plantedBuild("recent failures are deleted, and old ones stay"),
  );
  const report = violations.map(({ text }) => text).join("\n");
  expect(report).toMatch("gone too early");
  expect(report).toMatch("too many failures stay");
});
