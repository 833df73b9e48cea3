/** Many storms over flows, each longer than those of every run. */

import { expect, test } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { CALM, flowStorm } from "./flow-storm.ts";

const SEEDS = Array.from({ length: rounds(300) }, (_, index) => index + 1001);

test.each(SEEDS)(
  "flows end in the state that their children imply under random faults (seed %i)",
  async (seed) => {
    expect(await flowStorm(seed, 300)).toMatchObject(CALM);
  },
  120_000,
);
