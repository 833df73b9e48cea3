/** Generated workflows keep the rules while processes stall, and a stall harms no workflow of a lone worker. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { freezingTarget } from "../guarantees/freezes.ts";
import { checkAll } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";
import { FROZEN_ALONE, FROZEN_IN_A_FLEET } from "./generator.ts";

it.for([
  { workers: "one worker", choices: FROZEN_ALONE, count: 120, events: ["freeze", "timeout", "answer", "arrived"] },
  { workers: "several workers", choices: FROZEN_IN_A_FLEET, count: 40, events: ["freeze", "lease lost", "exit"] },
])("workflows that freeze keep the rules with $workers", { timeout: 7_200_000 }, async ({ choices, count, events }) => {
  const target = freezingTarget(currentBuild());
  const programs = randomPrograms(target, count, choices);
  const seen = new Set<string>();
  await checkAll(programs, target, ({ history }) => {
    for (const { type } of history.events) seen.add(type);
  });
  if (programs.length >= count) expect([...seen]).toEqual(expect.arrayContaining(events));
});
