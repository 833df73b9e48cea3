/** No way out of a permanent error harms a customer, on any engine and with workers of the latest release. */

import { expect, it } from "vitest";
import { currentBuild, LATEST_RELEASE, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { runnerOf } from "../../runner/runner.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { connectedEngine, serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { type Outcome, play, type Site } from "./player.ts";
import { violationsOf } from "./rules.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  ["complete step: ok", "complete step: state", "complete undo: ok", "try: 1", "cancel: marked", "force: dead"],
  ["retry flow: ok", "retry flow: invalid_option", "retry child's flow: ok", "retry child's flow: invalid_option"],
].flat();

const { check, checkSeeds, findFaults, programsOf } = runnerOf<Program, Outcome, Site>({
  generate: generateProgram,
  play,
  judge: violationsOf,
  situations: (_, { deeds }) => deeds,
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 100 : 5) },
});

async function checkAll(count: number, site: Site): Promise<void> {
  const seeds = randomSeeds(count);
  const seen = await checkSeeds(seeds, site);
  if (seeds.length >= 100) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
}

it("on the embedded engine", () => checkAll(rounds(300), memoryTarget(currentBuild())));

it("with Lua scripts", async () => checkAll(rounds(24), await serverTarget("lua")));

it.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), async () => {
  await checkAll(rounds(24), await serverTarget("native"));
});

it("on a cluster", async () => checkAll(rounds(24), await serverTarget("cluster")));

it("in sandboxes", async () => checkAll(rounds(8), { ...(await serverTarget("lua")), parallel: 4, isSandboxed: true }));

it("with a worker of the latest release, alone and beside a current one", async () => {
  const [site, build] = await Promise.all([serverTarget("lua"), releasedBuild(LATEST_RELEASE)]);
  const old = { build, engine: await connectedEngine(build, { url: site.url }) };
  await checkAll(rounds(100), { ...memoryTarget(site.build), workers: [{ build }] });
  await checkAll(rounds(24), { ...site, workers: [old, { build: site.build }] });
});

it("finds that retryFlow runs a child that its parent has given up", async () => {
  const site = memoryTarget(await plantedBuild("retryFlow runs a child that its parent has given up"));
  const deeds = [[{ deed: "repair", afterMs: 0 }], [{ deed: "retry child's flow", afterMs: 0 }]] as const;
  const program = { seed: 1, ship: "job", refundFails: false, rounds: deeds, latencyMs: 0 } as const;
  const { violations } = await check({ ...program, ifExhausted: "block" }, site);
  expect(violations.map(({ rule }) => rule)).toContain("deliveriesArePaid");
});

it("finds that a step's function runs twice", async () => {
  const site = memoryTarget(await plantedBuild("a step's function runs twice, with two keys"));
  const found = await findFaults(programsOf(fixedSeeds(100), site), site, ["nothingHappensTwice"]);
  expect([...found.keys()]).toContain("nothingHappensTwice");
});
