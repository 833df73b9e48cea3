/**
 * A few erasures of a tenant in random applications. The long test has many more.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { memoryTarget } from "../runner/target.ts";
import { checkSeeds } from "./checker.ts";

it("an erasure leaves nothing, loses no refund silently, and changes no other tenant", async () => {
  expect(await checkSeeds(randomSeeds(6), memoryTarget(currentBuild()))).toContain("jobs");
});
