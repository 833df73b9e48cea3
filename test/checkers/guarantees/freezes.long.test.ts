/** The guarantees hold while processes stall, and a stall harms no job of a lone worker. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { checkAll } from "./checker.ts";
import { randomSeeds } from "./current-build.ts";
import { Facts } from "./facts.ts";
import { freezingTarget } from "./freezes.ts";
import { freezingProgram } from "./freezing-programs.ts";

it.for([
  { workers: "one worker", isAlone: true, count: 56, situations: ["permit", "children", "batch", "job_timeout"] },
  { workers: "several workers", isAlone: false, count: 24, situations: ["lease-lost", "crash"] },
])("programs that freeze keep the guarantees with $workers", { timeout: 7_200_000 }, async (row) => {
  const target = freezingTarget(currentBuild());
  const programs = [...randomSeeds(row.count)].map((seed) => freezingProgram(target, seed, row));
  const seen = new Set<string>();
  await checkAll(programs, target, ({ program, history }) => {
    for (const situation of situationsIn(new Facts(program, history))) seen.add(situation);
  });
  if (programs.length >= row.count) expect([...seen]).toEqual(expect.arrayContaining(row.situations));
});

it("a retry whose parent is removed during a freeze names the children that run again", {
  timeout: 120_000,
}, async () => {
  const target = freezingTarget(currentBuild());
  const seen: string[] = [];
  await checkAll([freezingProgram(target, 9066, { isAlone: true })], target, ({ history }) => {
    seen.push(...history.events.map(({ type }) => type));
  });
  expect(seen).toContain("retried without parent");
});

/** What happened to the runs that a freeze has hit. Without these, the rules would pass by having nothing to judge. */
function* situationsIn(facts: Facts): Iterable<string> {
  for (const run of facts.runs.filter((each) => facts.frozenMs(each, each.start.at, each.stop.at) > 0)) {
    if (facts.eventsOf("permit").some((permit) => permit.run === run.run)) yield "permit";
    if (facts.jobs.get(run.label)?.spawns?.length) yield "children";
    if (facts.worker(run.worker)?.isBatch) yield "batch";
    if (run.abort !== undefined) yield run.abort.code;
    for (const type of ["lease-lost", "crash"] as const)
      if (facts.eventsOf(type).some(({ worker }) => worker === run.worker)) yield type;
  }
}
