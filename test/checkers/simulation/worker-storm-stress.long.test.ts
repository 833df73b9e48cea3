import { test } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { expectCalm } from "./expect-calm.ts";
import { storm } from "./worker-storm.ts";

const SEEDS = Array.from({ length: rounds(400) }, (_, index) => index + 1001);

test.each(SEEDS)("every job runs, and completes at most once, under random faults (seed %i)", async (seed) => {
  expectCalm(await storm(seed, 600));
});
