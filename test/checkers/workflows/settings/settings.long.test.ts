/** An outage runs no undo unless a setting says so, and only a workflow with nothing to undo gives up by itself. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { violationsOf } from "./checker.ts";
import { generateProgram } from "./generator.ts";

it("random orders block or give up as their settings and undos say", { timeout: 1_800_000 }, async () => {
  for (const seed of randomSeeds(Number(process.env["ECHOMQ_PROGRAMS"] ?? rounds(200)))) {
    const program = generateProgram(seed);
    expect.soft(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});
