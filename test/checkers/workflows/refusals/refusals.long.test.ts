/** An error that only a deploy can end undoes nothing, and the order goes on after that deploy. */

import { expect, it, onTestFinished, vi } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { violationsOf } from "./checker.ts";
import { generateProgram } from "./generator.ts";

it("random orders wait for the deploy that corrects them", async () => {
  vi.stubEnv("ECHOMQ_URL", undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const seed of randomSeeds(rounds(250))) {
    const program = generateProgram(seed);
    expect.soft(await violationsOf(program, currentBuild()), JSON.stringify(program)).toEqual([]);
  }
});
