/** No job starts during the cancellation of its tag or lane, or beyond the rate of its name. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { halts } from "./halts.ts";
import { nameRates } from "./name-rates.ts";

const CHECKS = [
  { name: "halts", checker: halts, fault: "a bulk cancellation halts nothing", report: "A halted job started" },
  {
    name: "rates of names",
    checker: nameRates,
    fault: "a name's rate skips the jobs in lanes",
    report: "The rate was exceeded",
  },
] as const;

it.each(CHECKS)("$name hold on the embedded engine", async ({ checker }) => {
  await checker.checkSeeds(randomSeeds(40), currentBuild());
});

it.each(CHECKS)("the checker finds that $fault", async ({ checker, fault, report }) => {
  const build = await plantedBuild(fault);
  await expect(checker.checkSeeds(fixedSeeds(3), build)).rejects.toThrow(report);
});
