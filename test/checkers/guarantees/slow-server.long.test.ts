/** The guarantees hold for workflows on a server so slow that a few commands outlast a job's timeout. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { plantedBuild } from "../faults/plant.ts";
import { Draw } from "../runner/draw.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { memoryTarget, type Target } from "../runner/target.ts";
import { checkAll, findFaults, programFor } from "./checker.ts";
import { jobsOf, type Program } from "./program.ts";

/** Generated timeouts are between 200 ms and a second. */
const LATENCY_MS = 100;
const FEATURES = ["steps", "timeout", "cancel"];

it("random workflows keep the guarantees on a slow server", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  const programs = randomSeeds(100).map((seed) => programFor(target, seed, FEATURES));
  await checkAll(
    programs.map((program) => ({ ...program, latencyMs: LATENCY_MS })),
    target,
  );
});

/** Programs whose workflows hang once, while a timer reads their children. */
function pollingPrograms(target: Target): Program[] {
  return randomSeeds(40).map((seed) => {
    const { oneOf, int } = new Draw(seed, target.unitMs);
    const program = programFor(target, seed, FEATURES);
    for (const { workflow, opts } of program.steps.flatMap(jobsOf)) {
      const poll = { read: oneOf("pending", "results", "failures"), everyMs: int(20, 200), ms: 20_000 };
      if (workflow !== undefined && Number(opts?.["timeout"]) < poll.ms) Object.assign(workflow, { poll });
    }
    return { ...program, latencyMs: LATENCY_MS };
  });
}

it("workflows that hang while they poll their children time out", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  await checkAll(pollingPrograms(target), target);
});

it("the checker finds that polling hides a hang", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(await plantedBuild("polling for children is not timed"));
  const found = await findFaults(pollingPrograms(target), target, ["pollingHidesNoHang"]);
  expect([...found.keys()]).toContain("pollingHidesNoHang");
});
