/** A step's job or message takes its data at the call. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { generateProgram, violationsOf } from "./checker.ts";

it("random workflows that reuse their batch save every row", async () => {
  for (const seed of randomSeeds(rounds(150))) {
    const program = generateProgram(seed);
    expect.soft(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});
