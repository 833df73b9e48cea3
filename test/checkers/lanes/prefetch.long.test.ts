/**
 * Lanes stay fair, and obey pauses, drains and new limits, while workers prefetch from them. Workers crash, miss
 * messages, and share the queue with the latest release. `ECHOMQ_PROGRAMS` and `ECHOMQ_SEED` choose other programs.
 */

import { beforeAll, it } from "vitest";
import { BUILD_MS_MAX, type Build, LATEST_RELEASE, releasedBuild } from "../../servers/upgrade/release.ts";
import { applyRules } from "../runner/checker.ts";
import { runnerOf } from "../runner/runner.ts";
import { numberedSeeds } from "../runner/seeds.ts";
import { play } from "./player.ts";
import { ACTIONS, programOf } from "./program.ts";
import { RULES } from "./rules.ts";

const { checkSeeds } = runnerOf({
  generate: programOf,
  async play(program, release: Build) {
    const history = await play(program, release);
    const addsLane = program.actions.some(({ kind }) => kind === "new lane");
    return { history, control: addsLane ? await play(program, release, 0) : undefined };
  },
  judge: (program, histories) => applyRules(RULES, { program, ...histories }),
  programText: (program) => JSON.stringify({ ...program, jobs: undefined }),
  historyText: ({ history }) => JSON.stringify({ ...history, runs: history.runs.length }),
});

let release: Build;
beforeAll(async () => {
  release = await releasedBuild(LATEST_RELEASE);
}, BUILD_MS_MAX);

it.each(numberedSeeds(3 * ACTIONS.length))("program %i keeps the rules", async (seed) => {
  await checkSeeds([seed], release);
});
