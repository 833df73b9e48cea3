/** No way out of a permanent error harms a customer, on any engine and with workers of the latest release. */

import { inspect } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import type * as Api from "../../../../src/index.ts";
import { type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { type ServerOptions, startServer } from "../../../support/server/start-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { shrink } from "../../guarantees/shrinker.ts";
import { memoryTarget, realTimeTarget, SILENT } from "../../guarantees/target.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { violationsOf } from "./rules.ts";
import { runProgram, type Site } from "./runner.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  ["complete step: ok", "complete step: state", "complete undo: ok", "try: 1", "cancel: marked", "force: dead"],
  ["retry flow: ok", "retry flow: invalid_option", "retry child's flow: ok", "retry child's flow: invalid_option"],
].flat();

async function check(program: Program, site: Site) {
  const outcome = await runProgram(program, site);
  return { broken: violationsOf(program, outcome), program, ...outcome };
}

/** Throws the shortest form of the first program that fails. */
async function checkAll(count: number, site: Site): Promise<void> {
  const programs = [...randomSeeds(count)].map(generateProgram);
  const seen = new Set<string>();
  for (let at = 0; at < programs.length; at += site.parallel) {
    for (let result of await Promise.all(programs.slice(at, at + site.parallel).map((each) => check(each, site)))) {
      for (const deed of result.deeds) seen.add(deed);
      if (result.broken.length === 0) continue;
      const fails = async (program: Program) => {
        const shorter = await check(program, site);
        if (shorter.broken.length > 0) result = shorter;
        return result === shorter;
      };
      await shrink(result.program, smallerPrograms, fails, site.isVirtual ? 100 : 5);
      throw new Error(inspect(result, { depth: null, breakLength: 160 }));
    }
  }
  if (programs.length >= 100) expect(SITUATIONS.filter((situation) => !seen.has(situation))).toEqual([]);
}

async function connect({ api }: Build, options: Parameters<typeof Api.connect>[0]): Promise<Api.Engine> {
  const lease = api.connect(options, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  return lease.engine;
}

async function serverSite(options: ServerOptions = {}, native: "off" | "require" = "off") {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  const { url } = server;
  return { url, ...realTimeTarget(currentBuild(), await connect(currentBuild(), { url, native })) };
}

it("on the embedded engine", () => checkAll(rounds(300), memoryTarget(currentBuild())));

it("with Lua scripts", async () => checkAll(rounds(24), await serverSite()));

it.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), async () => {
  await checkAll(rounds(24), await serverSite({ args: ["--loadmodule", nativeModule()] }, "require"));
});

it("on a cluster", async () => {
  const cluster = await startCluster({ primaries: 2, hasReplicas: false });
  onTestFinished(() => cluster.stop());
  const engine = await connect(currentBuild(), { url: cluster.url });
  await checkAll(rounds(24), realTimeTarget(currentBuild(), engine));
});

it("in sandboxes", async () => checkAll(rounds(8), { ...(await serverSite()), parallel: 4, isSandboxed: true }));

it("with a worker of the latest release, alone and beside a current one", async () => {
  const [site, build] = await Promise.all([serverSite(), releasedBuild(LATEST_RELEASE)]);
  const old = { build, engine: await connect(build, { url: site.url }) };
  await checkAll(rounds(100), { ...memoryTarget(site.build), workers: [{ build }] });
  await checkAll(rounds(24), { ...site, workers: [old, { build: site.build }] });
});

it("finds the harm that retryFlow did in 0.8.0", async () => {
  const site = memoryTarget(await releasedBuild("0.8.0"));
  const deeds = [[{ deed: "repair", afterMs: 0 }], [{ deed: "retry child's flow", afterMs: 0 }]] as const;
  const program = { seed: 1, ship: "job", refundFails: false, rounds: deeds, latencyMs: 0 } as const;
  expect((await check({ ...program, ifExhausted: "block" }, site)).broken).toContain("deliveriesArePaid");
  expect((await check({ ...program, ifExhausted: "dead" }, site)).broken).toContain("nothingHappensTwice");
});
