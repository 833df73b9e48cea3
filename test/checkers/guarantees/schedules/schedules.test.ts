/** A change of schedule neither repeats nor skips a run. The long test runs many more programs. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { checkSchedules } from "./checker.ts";

it("through upserts, outages and pauses", async () => {
  expect(await checkSchedules(currentBuild(), [1, 2, 3])).toContain("moved");
});
