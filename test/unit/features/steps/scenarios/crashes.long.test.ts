/** A workflow's result does not depend on where its worker dies, and no stored step runs again. */

import { expect, it } from "vitest";
import { rounds } from "../../../../support/random/rounds.ts";
import { differencesUnderKills, randomWorkflow } from "./crashes.ts";

it.each(Array.from({ length: rounds(45) }, (_, at) => at + 1))(
  "workflow %i survives a kill before and after every write",
  async (seed) => {
    const workflow = randomWorkflow(seed);
    const { expected, differences } = await differencesUnderKills(workflow);
    expect(expected.outcome.state).toBe(workflow.end === "cancel" ? "dead" : "completed");
    expect(differences.slice(0, 3), JSON.stringify({ workflow, expected })).toEqual([]);
  },
  120_000,
);
