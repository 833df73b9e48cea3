/** Default retention deletes no failure that is under a week old, and keeps 10,000 of the older ones at most. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../current-build.ts";
import { violationsOf } from "./checker.ts";
import { type Episode, generateProgram, HOUR_MS } from "./program.ts";

it("random outages keep the rules of default retention", async () => {
  for (const seed of randomSeeds(rounds(15))) {
    const program = generateProgram(seed);
    expect(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});

it("the checker finds that 0.12.0 deletes recent failures, and keeps old ones", async () => {
  const episode: Episode = { deaths: ["error"], outageJobs: 10_500, quietMs: HOUR_MS, isWorkedOn: true };
  const program = [episode, { ...episode, quietMs: 200 * HOUR_MS }];
  const report = (await violationsOf(program, await releasedBuild("0.12.0"))).join("\n");
  expect(report).toMatch("gone too early");
  expect(report).toMatch("too many failures stay");
});
