/** A returned failure is a failure, and an ordinary one runs no undo. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { violationsOf } from "./checker.ts";
import { generateProgram } from "./generator.ts";

it("random orders treat what their functions return as the rules say", async () => {
  for (const seed of randomSeeds(rounds(300))) {
    const program = generateProgram(seed);
    expect.soft(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});
