/** The scenarios that `conformance.long.test.ts` leaves out, because they would take much of its time. */

import { expect, it } from "vitest";
import { LARGEST_SCENARIOS } from "../conformance/describe-suite.ts";
import { OLDER_RELEASES } from "./release.ts";
import { runReleasedScenarios } from "./released-conformance.ts";

it.each(OLDER_RELEASES)("the current transitions pass the largest wrong-type scenarios of %s", async (release) => {
  const { failures, passed } = await runReleasedScenarios(release, (name) => LARGEST_SCENARIOS.includes(name));
  expect(failures).toEqual([]);
  expect(passed).toEqual(LARGEST_SCENARIOS);
});
