/** No rate allows more than `max` in any `duration`, on any engine. */

import { describe, expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { whyNoNative } from "../../../support/server/native-module.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { serverTarget } from "../../runner/server-target.ts";
import { memoryTarget } from "../../runner/target.ts";
import { rates } from "./checker.ts";

it("rates hold on the embedded engine", async () => {
  await rates.checkSeeds(randomSeeds(60), memoryTarget(currentBuild()));
});

it("rates hold with Lua scripts", async () => {
  await rates.checkSeeds(randomSeeds(16), await serverTarget("lua"));
});

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("rates hold", async () => {
    await rates.checkSeeds(randomSeeds(16), await serverTarget("native"));
  });
});

it.each(["a group counts from its first start", "a prefetched job counts from its claim"] as const)(
  "the checker finds that %s",
  async (fault) => {
    const target = memoryTarget(await plantedBuild(fault));
    await expect(rates.checkSeeds(fixedSeeds(40), target)).rejects.toThrow("The rate was exceeded");
  },
);
