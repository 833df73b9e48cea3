/**
 * Old clients run the current transitions through a new module or server, so the old contract must still hold.
 * The largest scenarios of the older releases are in `conformance-older-types.long.test.ts`.
 */

import { expect, it } from "vitest";
import { LARGEST_SCENARIOS } from "../conformance/describe-suite.ts";
import { LATEST_RELEASE, RELEASES } from "./release.ts";
import { runReleasedScenarios } from "./released-conformance.ts";

it.each(RELEASES)("the current transitions pass the conformance suite of %s", async (release) => {
  const isWanted = (name: string) => release === LATEST_RELEASE || !LARGEST_SCENARIOS.includes(name);
  const { failures, passed, unexercised } = await runReleasedScenarios(release, isWanted);
  expect(failures).toEqual([]);
  expect(passed.length).toBeGreaterThan(400);
  expect(unexercised).toEqual([]);
});
