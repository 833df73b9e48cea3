/** The ledger finds planted faults by itself. */

import { expect, it } from "vitest";
import { plantedBuild } from "../faults/plant.ts";
import { fixedSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { findFaults, programsOf } from "./checker.ts";

it.for([
  ["a child's attempts refund its order", "outagesRefundNothing"],
  ["a commit hides another charge", "everyChargeIsAccountedFor"],
  ["a cancelled job starts its payout", "cancelledOrdersStartNoShipment"],
  ["a cancellation gives a payout up", "startedPayoutsAreNotRefunded"],
  ["a job completes before its unawaited step", "unawaitedStepsFinish"],
] as const)("finds that %s", async ([fault, rule]) => {
  const target = memoryTarget(await plantedBuild(fault));
  expect([...(await findFaults(programsOf(fixedSeeds(500), target), target, [rule])).keys()]).toContain(rule);
});
