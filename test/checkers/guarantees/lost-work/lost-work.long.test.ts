/** No removal, retry or default loses a workflow's work, unless the caller says so. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { randomSeeds } from "../current-build.ts";
import { violationsOf } from "./checker.ts";
import { generateProgram } from "./program.ts";

it("on the embedded engine", async () => {
  for (const seed of randomSeeds(100)) {
    const program = generateProgram(seed);
    expect(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});

it("the checker finds what 0.12.0 loses", async () => {
  const build = await releasedBuild("0.12.0");
  const found = new Set<string>();
  for (let seed = 1; seed <= 60; seed++)
    for (const rule of await violationsOf({ ...generateProgram(seed), isForced: false }, build)) found.add(rule);
  expect([...found]).toEqual(
    expect.arrayContaining([
      "a key is remembered for three days",
      "a completed workflow stays",
      "a dropped step blocks its job",
      "a dead job keeps a message",
      "a filter with a missing value is refused",
      "a refunded order does not ship",
      "an approval is dropped only on request",
      "a job that owes an undo stays",
    ]),
  );
});
