/** Every job of a backlog of thousands is accounted for, and the checker finds a fault that loses some. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { plantedBuild } from "../faults/plant.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { backlogProgram } from "./backlog-programs.ts";
import { check } from "./checker.ts";
import { type JobSpec, jobsOf } from "./program.ts";

it("random programs keep the guarantees behind a backlog with deadlines and expiry", {
  timeout: 7_200_000,
}, async () => {
  const target = memoryTarget(currentBuild());
  for (const seed of randomSeeds(4)) {
    // Not shrunk, because each try takes seconds.
    const { violations } = await check(backlogProgram(target, seed), target);
    expect(violations.slice(0, 5), `seed ${seed}`).toEqual([]);
  }
});

it("finds that prefetched jobs are deleted at their deadline", { timeout: 600_000 }, async () => {
  const target = memoryTarget(await plantedBuild("a prefetched job is deleted at its deadline"));
  let lost: JobSpec[] = [];
  for (let seed = 1; seed <= 10 && lost.length === 0; seed++) {
    const { program, violations } = await check(backlogProgram(target, seed), target);
    const labels = violations.filter(({ rule }) => rule === "noJobIsLost").map(({ text }) => text.split(" ")[0]);
    lost = program.steps.flatMap(jobsOf).filter(({ label }) => labels.includes(label));
  }
  expect(lost[0]?.opts).toHaveProperty("deadline");
});
