/** The manual's procedure for recovering from an outage harms no customer. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { plantedBuild } from "../../faults/plant.ts";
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
  "rerun in bulk ok",
  "shipment alone parent_undone",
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

it.for([
  ["a step's function runs twice, with two keys", ["nobodyPaysTwice", "nothingIsDeliveredTwice"]],
  ["a bulk retry runs cancelled jobs", ["cancelledOrdersAreNotCharged"]],
  ["a retry discards messages", ["approvalsCount"]],
] as const)("the checker finds that %s", async ([fault, rules]) => {
  const target = memoryTarget(await plantedBuild(fault));
  const found = await findFaults(programsOf(fixedSeeds(200), target), target, rules);
  expect([...found.keys()]).toEqual(expect.arrayContaining([...rules]));
});
