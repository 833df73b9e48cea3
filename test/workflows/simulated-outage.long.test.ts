/** Generated workflows keep the rules while replies get lost, the server pauses and connections go silent. */

import { it } from "vitest";
import { outageTarget } from "../guarantees/outage-target.ts";
import { rounds } from "../random/rounds.ts";
import { currentBuild } from "../upgrade/release.ts";
import { checkAll } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";

it("random workflows keep the rules through simulated outages", { timeout: 7_200_000 }, async () => {
  const target = outageTarget(currentBuild());
  await checkAll(randomPrograms(target, rounds(1000)), target);
});
