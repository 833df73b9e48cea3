/** Under `ifExhausted: "block"`, no outage harms a customer. */

import { expect, it } from "vitest";
import { currentBuild, LATEST_RELEASE, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { checkSeeds } from "./checker.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  ["a failing step", "a failing child", "a failing handler", "expired", "resume all", "retry each", "crash"],
  ["the old worker joins", "the old worker replaces", "completed", "cancelled", "deadline", "failed"],
  ["refund", "void", "invoice", "notice", "a forced undo", "a rate limit", "a child without attempts left"],
].flat();

async function run(seeds: number[], isSandboxed: boolean): Promise<unknown[]> {
  return await checkSeeds(seeds, { current: currentBuild(), old: await releasedBuild(LATEST_RELEASE), isSandboxed });
}

it("with handlers in the worker", { timeout: 7_200_000 }, async () => {
  const seeds = randomSeeds(rounds(120));
  const seen = await run(seeds, false);
  const wanted = seeds.length >= 60 ? SITUATIONS : ["charge"];
  expect(wanted.filter((situation) => !seen.includes(situation))).toEqual([]);
});

it("with handlers in sandboxes", { timeout: 7_200_000 }, async () => {
  expect(await run(randomSeeds(rounds(10)), true)).toContain("charge");
});
