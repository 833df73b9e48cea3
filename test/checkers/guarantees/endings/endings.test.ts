/** History keeps its rules in a few programs. The long tests run many more. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkSeeds } from "./checker.ts";

it("through retries, erasures and late archivers", async () => {
  expect(await checkSeeds([1, 2, 3], memoryTarget(currentBuild()))).toContain("retried from history");
});
