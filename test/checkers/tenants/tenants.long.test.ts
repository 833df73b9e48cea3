/** Erasures of a tenant in random applications, under virtual time. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { rounds } from "../../support/random/rounds.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { checkSeeds } from "./checker.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = ["jobs", "pastJobs", "schedulers", "refunded", "killed", "paused", "givenUp", "unchecked"];

it("on the embedded engine", async () => {
  const seeds = randomSeeds(rounds(50));
  const seen = await checkSeeds(seeds, memoryTarget(currentBuild()));
  if (seeds.length >= 50) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
});
