/** Over random workflows, each dialog's promise is what then happens. */

import { expect, it } from "vitest";
import * as api from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import * as testing from "../../../../src/integrations/testing/index.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { checkSeeds } from "./checker.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  ["undos", "unlessCommitted", "ifChildCompletes", "hooks", "inDoubt", "inDoubtWithUndo", "shielded", "kept"],
  ["repeated", "resumed", "children"],
  ["sent", "an unread answer", "The wait has timed out"],
  ["a timer beside another", "a timer beside a poll"],
].flat();

it("the dialogs keep their promises", async () => {
  const seeds = randomSeeds(rounds(400));
  const seen = await checkSeeds(seeds, { api, testing, createDashboard });
  if (seeds.length >= 400) expect(SITUATIONS.filter((situation) => !seen.includes(situation))).toEqual([]);
});
