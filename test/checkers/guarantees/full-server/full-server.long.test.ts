/** A full server drains where it can, and no refusal undoes or kills a job. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkAll, randomPrograms } from "../checker.ts";
import { check, checkSeeds } from "./checker.ts";
import { fullTarget } from "./full-target.ts";
import { generateProgram } from "./program.ts";

const PATIENT = { timeout: 7_200_000 };

it.for(["below the ceiling", "above the ceiling"] as const)(
  "random programs keep the guarantees %s",
  PATIENT,
  async (level) => {
    const target = fullTarget(currentBuild(), level);
    await checkAll(randomPrograms(target, rounds(150)), target);
    expect(target.met).toEqual({ overdraft: true, refusalAboveCeiling: level === "above the ceiling" });
  },
);

it("backlogs whose jobs add others keep the rules of a full server", PATIENT, async () => {
  const seen = await checkSeeds(randomSeeds(rounds(120)), memoryTarget(currentBuild()));
  const situations = ["JOBS_POSTPONED", "ADMIT", "SSEND", "EXPECT", "CHILD", "a long queue", "the daily bound"];
  situations.push("ADMIT above the ceiling", "CHILD above the ceiling");
  expect(seen).toEqual(expect.arrayContaining(situations));
});

it.for(["step.add", "step.send", "step.add in an undo"] as const)(
  "the checker finds the timeout of a %s that waits in line",
  PATIENT,
  async (shape) => {
    const backlogs = [{ shape, jobs: 10, workMs: 0, hasLanes: false, isLimited: false }];
    const program = { ...generateProgram(7), backlogs };
    const { violations } = await check(
      program,
      memoryTarget(await plantedBuild("a write that waits in line is timed")),
    );
    expect(violations.map(({ text }) => text).join("\n")).toMatch("timed out");
  },
);

it("the checker finds a server that stands still and repeats work", PATIENT, async () => {
  const target = memoryTarget(
    await plantedBuild("a full server allows no overdraft, and refused work repeats at once"),
  );
  const backlog = { jobs: 10, workMs: 0, hasLanes: false, isLimited: false };
  const backlogs = (["step.add", "queue.add"] as const).map((shape) => ({ ...backlog, shape }));
  const program = {
    ...generateProgram(1),
    backlogs,
    share: 1,
    laterShare: 1,
    fullMs: 300_000,
    workers: 1,
    deploysAt: [],
    latencyMs: 0,
  };
  const report = (await check(program, target)).violations.map(({ text }) => text).join("\n");
  expect(report).toMatch("on the full server");
  expect(report).toMatch("refused work ran");
});
