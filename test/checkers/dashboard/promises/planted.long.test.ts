/** The checker finds planted faults, in a dialog's source and in the engine that then acts. */

import { expect, it } from "vitest";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds } from "../../runner/seeds.ts";
import { findFaults, programsOf } from "./checker.ts";
import type { Site } from "./player.ts";

it.for([
  ["Cancel promises to undo a kept step", "cancel a rerun", "promisedUndosRun"],
  ["Cancel overlooks a shielded commit", "cancel", "promisedUndosRun"],
  ["Cancel overlooks a lost reply", "cancel", "doubtsAreNamed"],
  ["a clean-up undoes kept steps unannounced", "cancel a rerun", "keptStepsStay"],
  ["a rerun promises to repeat children", "rerun", "repeatedStepsRunAnew"],
  ["a message follows an answer to its race", "message", "messagesReachTheirWait"],
  ["a message follows a timeout", "message", "messagesReachTheirWait"],
  ["End sleep ends every timer", "end sleep", "otherTimersGoOn"],
] as const)("finds that %s", async ([fault, dialog, rule]) => {
  const { api, testing, importSource } = await plantedBuild(fault);
  const { createDashboard } = await importSource<Site>("integrations/dashboard/index.ts");
  const site = { api, testing, createDashboard };
  const programs = [...programsOf(fixedSeeds(2000), site)].filter((program) => program.dialog === dialog);
  expect([...(await findFaults(programs, site, [rule])).keys()]).toContain(rule);
});
