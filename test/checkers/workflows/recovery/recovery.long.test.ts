/** The outage recipe harms no customer. */

import { expect, it, onTestFinished } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { startServer } from "../../../support/server/start-server.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { memoryTarget, realTimeTarget, SILENT } from "../../guarantees/target.ts";
import { check, checkAll } from "./checker.ts";
import { generateProgram } from "./generator.ts";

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
  const seeds = [...randomSeeds(rounds(600))];
  const seen = await checkAll(seeds, memoryTarget(currentBuild()));
  if (seeds.length >= 100) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
});

it("with Lua scripts", { timeout: 7_200_000 }, async () => {
  const server = await startServer();
  onTestFinished(() => server.stop());
  const build = currentBuild();
  const lease = build.api.connect({ url: server.url, native: "off" }, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  expect(await checkAll([...randomSeeds(8)], realTimeTarget(build, lease.engine))).toContain("charged");
});

it("finds the harm that 0.6.0 did", async () => {
  const target = memoryTarget(await releasedBuild("0.6.0"));
  const wanted = new Set([
    "nobodyPaysTwice",
    "nothingIsDeliveredTwice",
    "cancelledOrdersAreNotCharged",
    "approvalsCount",
  ]);
  for (let seed = 1; seed <= 200 && wanted.size > 0; seed++)
    for (const { rule } of (await check(generateProgram(seed, true), target)).violations) wanted.delete(rule);
  expect([...wanted]).toEqual([]);
});
