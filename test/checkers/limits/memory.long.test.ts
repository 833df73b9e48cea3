/** Generated programs keep the limiter's rules on the embedded engine. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { randomSeeds } from "../guarantees/current-build.ts";
import { memoryTarget } from "../guarantees/target.ts";
import { check, programFor, reportOf, shrunk } from "./checker.ts";
import { generateSecondTenant } from "./generator.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = ["permit", "completed", "dead", "refused", "withdrawn", "paused", "deployed"];

/** The seeds of programs that have found a fault. */
const PAST_FINDINGS = [700_007];

it("jobs get their permits in order and in time", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  const seeds = [...PAST_FINDINGS, ...randomSeeds(40)];
  const seen = new Set<string>();
  for (const seed of seeds) {
    const result = await check(programFor(target, seed), target);
    if (result.violations.length > 0) throw new Error(reportOf(await shrunk(result, target)));
    for (const { type } of result.history) seen.add(type);
  }
  if (seeds.length >= 40) expect([...seen]).toEqual(expect.arrayContaining(SITUATIONS));
});

it("a second tenant's job gets one of the next six permits", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  for (const seed of randomSeeds(5)) {
    const result = await check(generateSecondTenant(seed), target);
    if (result.violations.length > 0) throw new Error(reportOf(result));
  }
});
