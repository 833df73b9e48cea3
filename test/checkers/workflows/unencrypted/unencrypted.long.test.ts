/** Plain text in a queue that requires encryption hides no good message, and lets no wait time out. */

import { it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { checkSeeds } from "./checker.ts";

it("random waits skip plain text", async () => {
  await checkSeeds(randomSeeds(rounds(150)), currentBuild());
});
