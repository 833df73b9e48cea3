/** The checker finds planted faults, in a dialog's source and in the engine that then acts. */

import { expect, it } from "vitest";
import { plantedBuild } from "../../faults/plant.ts";
import { fixedSeeds } from "../../runner/seeds.ts";
import { findFaults, programsOf } from "./checker.ts";
import type { Program } from "./generator.ts";
import type { Site } from "./player.ts";

const opens = (dialog: Program["dialog"]) => (program: Program) => program.dialog === dialog;

/** Few programs have this, and playing the others would take most of the time. */
const cancelsPayout = ({ dialog, stages }: Program) =>
  dialog === "cancel" &&
  stages[1]!.some(
    ([first]) =>
      first?.kind === "shield" &&
      first.nodes.some((node) => node.kind === "run" && node.isCommit && node.fault === "outage"),
  );

it.for([
  ["Cancel promises to undo a kept step", opens("cancel a rerun"), "promisedUndosRun"],
  ["Cancel overlooks a shielded commit", cancelsPayout, "promisedUndosRun"],
  ["Cancel overlooks a lost reply", opens("cancel"), "doubtsAreNamed"],
  ["a clean-up undoes kept steps unannounced", opens("cancel a rerun"), "keptStepsStay"],
  ["a rerun promises to repeat children", opens("rerun"), "repeatedStepsRunAnew"],
  ["a message follows an answer to its race", opens("message"), "messagesReachTheirWait"],
  ["a message follows a timeout", opens("message"), "messagesReachTheirWait"],
  ["End sleep ends every timer", opens("end sleep"), "otherTimersGoOn"],
] as const)("finds that %s", async ([fault, isPlayed, rule]) => {
  const { api, testing, importSource } = await plantedBuild(fault);
  const { createDashboard } = await importSource<Site>("integrations/dashboard/index.ts");
  const site = { api, testing, createDashboard };
  const programs = [...programsOf(fixedSeeds(2000), site)].filter(isPlayed);
  expect([...(await findFaults(programs, site, [rule])).keys()]).toContain(rule);
});
