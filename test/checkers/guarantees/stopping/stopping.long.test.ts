/** No job starts during the cancellation of its tag or lane, or beyond the rate of its name. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { randomSeeds } from "../current-build.ts";
import { haltViolations } from "./halts.ts";
import { nameRateViolations } from "./name-rates.ts";

const CHECKS = [
  { name: "halts", violationsOf: haltViolations, releasedFault: "A halted job started" },
  { name: "rates of names", violationsOf: nameRateViolations, releasedFault: "The rate was exceeded" },
];

it.each(CHECKS)("$name hold on the embedded engine", async ({ violationsOf }) => {
  const broken: string[] = [];
  for (const seed of randomSeeds(40))
    for (const rule of await violationsOf(seed, currentBuild())) broken.push(`${seed}: ${rule}`);
  expect(broken).toEqual([]);
});

it.each(CHECKS)("the checker finds that 0.12.0 breaks $name", async ({ violationsOf, releasedFault }) => {
  const build = await releasedBuild("0.12.0");
  const broken: string[] = [];
  for (const seed of [1, 2, 3]) broken.push(...(await violationsOf(seed, build)));
  expect(broken).toContain(releasedFault);
});
