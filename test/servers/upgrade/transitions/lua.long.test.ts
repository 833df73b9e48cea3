/** The current scripts do what the latest release's did, also at `maxmemory`. Run `npm run generate` first. */

import { expect, it } from "vitest";
import { createRandom } from "../../../../src/integrations/testing/test-ports.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import { SCRIPTS } from "../../../../src/storage/valkey/scripts.generated.ts";
import { SEED } from "../../../support/random/seed.ts";
import { LATEST_RELEASE, releasedBuild } from "../release.ts";
import { firstDifference } from "./compare.ts";
import { programs } from "./program.ts";
import { luaSide } from "./side.ts";

const PROGRAMS = programs(Number(process.env["ECHOMQ_PROGRAMS"] ?? 6), 700);

it.each([
  ["with free memory", 0],
  ["when a third of the calls meet maxmemory", 1 / 3],
])("scripts have the same effects as in the latest release %s", async (_, share) => {
  const build = await releasedBuild(LATEST_RELEASE);
  const scripts = (build.load("./dist/storage/valkey/scripts.generated.js") as { SCRIPTS: typeof SCRIPTS }).SCRIPTS;
  const start = (texts: typeof SCRIPTS) => {
    const random = createRandom(SEED);
    return luaSide(texts, () => random() < share);
  };
  const sides = {
    released: await start(scripts),
    current: await start(SCRIPTS),
    commands: Object.keys(scripts) as Verb[],
  };
  for (const program of PROGRAMS) {
    const report = await firstDifference(sides, program);
    if (report !== undefined) expect.fail(report);
  }
  const errors = String(await sides.current.engine.command(["INFO", "errorstats"]));
  expect(errors.includes("errorstat_OOM")).toBe(share > 0);
});
