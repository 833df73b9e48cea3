/** Errors, log lines and cancellation reasons reach neither the store of an encrypted queue nor an HTTP caller. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { plantedBuild } from "../../faults/plant.ts";
import { randomSeeds } from "../../runner/seeds.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkSeeds } from "./checker.ts";
import { FOR_CALLER } from "./player.ts";

it("on the embedded engine", async () => {
  const replies = await checkSeeds(randomSeeds(150), memoryTarget(currentBuild()));
  expect(replies).toEqual(
    expect.arrayContaining([FOR_CALLER, "The job failed", "The job was cancelled", "The job is blocked"]),
  );
});

it.for([
  ["errors are stored unencrypted", "unencrypted text"],
  ["HTTP callers get any error's message", "an HTTP caller read"],
  ["a SuppressedError has no parts", "hid an error"],
] as const)("the checker finds that %s", async ([fault, report]) => {
  await expect(checkSeeds(randomSeeds(150), memoryTarget(await plantedBuild(fault)))).rejects.toThrow(report);
});
