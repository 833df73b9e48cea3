/** Generated workflows keep the rules while replies get lost, the server pauses and connections go silent. */

import { it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { rounds } from "../../support/random/rounds.ts";
import { outageTarget } from "../guarantees/outage-target.ts";
import { checkAll } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";
import { UNDECLARED, VERSIONED } from "./generator.ts";

it.for([
  { kind: "random", choices: {}, count: 1000 },
  { kind: "versioned", choices: VERSIONED, count: 400 },
  { kind: "undeclared", choices: UNDECLARED, count: 100 },
])("$kind workflows keep the rules through simulated outages", { timeout: 7_200_000 }, async ({ choices, count }) => {
  const target = outageTarget(currentBuild());
  await checkAll(randomPrograms(target, rounds(count), choices), target);
});
