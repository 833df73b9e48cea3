/** A cancelled job can be replaced at once, and a retried one keeps its data, on every engine. */

import { describe, expect, it, onTestFinished } from "vitest";
import { currentBuild, releasedBuild } from "../../../servers/upgrade/release.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { startServer } from "../../../support/server/start-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { randomSeeds } from "../current-build.ts";
import { memoryTarget, realTimeTarget, SILENT } from "../target.ts";
import { checkReplacements } from "./checker.ts";
import { generateProgram, KINDS } from "./program.ts";
import { checkVersions } from "./versions.ts";

const KIND_COUNT = Object.keys(KINDS).length;

async function checkOn(server: { readonly url: string; stop(): Promise<void> }, native: "off" | "require") {
  onTestFinished(() => server.stop());
  const build = currentBuild();
  const lease = build.api.connect({ url: server.url, native }, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  await checkReplacements(realTimeTarget(build, lease.engine), randomSeeds(4 * KIND_COUNT));
  await checkVersions(
    realTimeTarget(build, lease.engine),
    [...randomSeeds(40)].map((seed) => seed + 50_000),
  );
}

it("on the embedded engine", () => checkReplacements(memoryTarget(currentBuild()), randomSeeds(15 * KIND_COUNT)));

it("versions on the embedded engine", () => checkVersions(memoryTarget(currentBuild()), randomSeeds(200)));

it("with Lua scripts", async () => checkOn(await startServer({}), "off"));

it("on a cluster", async () => checkOn(await startCluster({ primaries: 2 }), "off"));

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("on a server", async () => checkOn(await startServer({ args: ["--loadmodule", nativeModule()] }), "require"));
});

it("the checker finds the requests that 0.7.0 loses", async () => {
  const target = memoryTarget(await releasedBuild("0.7.0"));
  const seeds = [...randomSeeds(5 * KIND_COUNT)].filter((seed) => generateProgram(seed, 1).kind === "replaceFinished");
  await expect(checkReplacements(target, seeds)).rejects.toThrow("the last request did");
});

it("the checker finds the runs of 0.11.0 that mix two versions", async () => {
  const target = memoryTarget(await releasedBuild("0.11.0"));
  const reports: string[] = [];
  for (const seed of randomSeeds(60)) await checkVersions(target, [seed]).catch((error) => reports.push(String(error)));
  expect(reports.join()).toContain("replayed a step of version");
});
