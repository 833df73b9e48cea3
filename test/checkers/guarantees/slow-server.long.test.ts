/** The guarantees hold for workflows on a server so slow that a few commands outlast a job's timeout. */

import { it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { checkAll, programFor } from "./checker.ts";
import { randomSeeds } from "./current-build.ts";
import { memoryTarget } from "./target.ts";

/** Generated timeouts are between 200 ms and a second. */
const LATENCY_MS = 100;
const FEATURES = ["steps", "timeout", "cancel"];

it("random workflows keep the guarantees on a slow server", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  const programs = [...randomSeeds(100)].map((seed) => programFor(target, seed, FEATURES));
  await checkAll(
    programs.map((program) => ({ ...program, latencyMs: LATENCY_MS })),
    target,
  );
});
