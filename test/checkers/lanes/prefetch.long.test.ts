/**
 * Lanes stay fair, and obey pauses, drains and new limits, while workers prefetch from them. Workers crash, miss
 * messages, and share the queue with the latest release. `ECHOMQ_PROGRAMS` and `ECHOMQ_SEED` choose other programs.
 */

import { beforeAll, expect, it } from "vitest";
import { BUILD_MS_MAX, type Build, LATEST_RELEASE, releasedBuild } from "../../servers/upgrade/release.ts";
import { ACTIONS, programOf } from "./program.ts";
import { RULES } from "./rules.ts";
import { runProgram } from "./runner.ts";

const PROGRAMS = Number(process.env["ECHOMQ_PROGRAMS"] ?? 2 * ACTIONS.length);
const FIRST_SEED = Number(process.env["ECHOMQ_SEED"] ?? 1);

let release: Build;
beforeAll(async () => {
  release = await releasedBuild(LATEST_RELEASE);
}, BUILD_MS_MAX);

it.each(Array.from({ length: PROGRAMS }, (_, at) => FIRST_SEED + at))("program %i keeps the rules", async (seed) => {
  const program = programOf(seed);
  const history = await runProgram(program, release);
  const addsLane = program.actions.some(({ kind }) => kind === "new lane");
  const control = addsLane ? await runProgram(program, release, 0) : undefined;
  const problems = RULES.flatMap((rule) => rule({ program, history, control }).slice(0, 3));
  expect([...history.violations, ...problems], JSON.stringify({ ...program, jobs: undefined })).toEqual([]);
});
