/** The long window of prefetch keeps its bounds, and each rule finds the faults that are planted for it. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { memoryTarget } from "../../runner/target.ts";
import { windows } from "./checker.ts";

it("slow backlogs keep the bounds of their windows", { timeout: 7_200_000 }, async () => {
  // Each setting meets each trouble.
  const met = await windows.checkSeeds(randomSeeds(40), memoryTarget(currentBuild()));
  const handedBack = ["hang", "block", "close"].map((trouble) => `handed back after ${trouble}`);
  const late = ["plain, 50 ms late", "awaited late, over 5 ms late"];
  const wanted = ["lanes", "late listener", "quicken", ...handedBack, ...late];
  expect(wanted.filter((situation) => !met.includes(situation))).toEqual([]);
});

it.for([
  ["a long window takes an awaited job", "completionsAreReportedInTime"],
  ["a long window takes a child", "completionsAreReportedInTime"],
  ["a long window takes a job with a jobId", "completionsAreReportedInTime"],
  ["a long window takes jobs beside a limit", "prefetchedJobsStartOrReturnInTime"],
  ["a long window delays a job with a deadline", "completionsAreReportedInTime"],
  ["a long window exceeds 50 ms", "completionsAreReportedInTime"],
  ["a long delay holds later reports", "completionsAreReportedInTime"],
  ["the last job of a backlog waits for others", "theLastCompletionWaitsForNone"],
  ["starts are announced late", "startsAreAnnouncedInTime"],
  ["prefetched jobs wait for hung handlers", "prefetchedJobsStartOrReturnInTime"],
  ["prefetched jobs start after a blocked event loop", "prefetchedJobsStartOrReturnInTime"],
  ["a free slot waits for a delayed completion", "slotsStayBusy"],
] as const)("finds that %s", async ([fault, rule]) => {
  const target = memoryTarget(await plantedBuild(fault));
  const found = await windows.findFaults(windows.programsOf(fixedSeeds(80), target), target, [rule]);
  expect([...found.keys()]).toContain(rule);
});
