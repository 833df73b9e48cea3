/** The losing branches of a race start nothing once the winning message is stored. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { generateProgram, violationsOf } from "./checker.ts";

it("random races charge no customer who has paid", async () => {
  for (const seed of randomSeeds(rounds(200))) {
    const program = generateProgram(seed);
    expect.soft(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});
