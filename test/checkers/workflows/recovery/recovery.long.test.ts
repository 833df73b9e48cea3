/** The manual's procedure for recovering from an outage harms no customer. */

import { expect, it } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkSeeds, findFaults, programsOf } from "./checker.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  "refunded",
  "invoiced",
  "listed",
  "stumbled",
  "its shipment",
  "removed as failed",
  "removed as cancelled",
  "kept",
  "duplicate",
  "crash",
  "clean-up ok",
  "while dead",
  "while scheduled",
  "status open",
  "status no_reply",
  "status result_timeout",
  "retried with redeliver",
  "retried with discard",
  "retried with undefined",
];

it("on the embedded engine", { timeout: 7_200_000 }, async () => {
  const seeds = randomSeeds(rounds(600));
  const seen = await checkSeeds(seeds, memoryTarget(currentBuild()));
  if (seeds.length >= 100) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
});

it("with Lua scripts", { timeout: 7_200_000 }, async () => {
  expect(await checkSeeds(randomSeeds(8), await serverTarget("lua"))).toContain("charged");
});

it("finds the harm that 0.6.0 did", async () => {
  const target = memoryTarget(await releasedBuild("0.6.0"));
  const wanted = ["nobodyPaysTwice", "nothingIsDeliveredTwice", "cancelledOrdersAreNotCharged", "approvalsCount"];
  const found = await findFaults(programsOf(fixedSeeds(200), target), target, wanted);
  expect([...found.keys()]).toEqual(expect.arrayContaining(wanted));
});
