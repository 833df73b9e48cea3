/** Random orders with parallel branches, commits, shields and children lose no refund, and make none by accident. */

import { expect, it } from "vitest";
import { currentBuild, LATEST_RELEASE, releasedBuild } from "../../servers/upgrade/release.ts";
import { rounds } from "../../support/random/rounds.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { connectedEngine, serverTarget } from "../runner/server-target.ts";
import { memoryTarget } from "../runner/target.ts";
import { checkSeeds } from "./checker.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  "refunded",
  "recalled",
  "mailed",
  "gave back",
  "crashed",
  "blocked",
  "clean-up done",
  "named charge",
  "named ship",
  "named give",
];

it("on the embedded engine", async () => {
  const seeds = randomSeeds(rounds(500));
  const seen = await checkSeeds(seeds, memoryTarget(currentBuild()));
  if (seeds.length >= 500) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
});

it("with Lua scripts, for orders that the previous release has started", async () => {
  const [target, released] = await Promise.all([serverTarget("lua"), releasedBuild(LATEST_RELEASE)]);
  const previous = { api: released.api, engine: await connectedEngine(released, { url: target.url, native: "off" }) };
  const seen = await checkSeeds(randomSeeds(rounds(16)), { ...target, parallel: 16, previous });
  expect(seen).toEqual(expect.arrayContaining(["deployed", "shipped"]));
});
