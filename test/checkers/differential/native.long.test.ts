/** Runs random steps on the embedded engine and the native module, and compares every reply, message and key. */

import { describe, expect, it } from "vitest";
import { whyNoNative } from "../../support/server/native-module.ts";
import { withReason } from "../../support/skip-reason.ts";
import { BATCH_RUNS, OUTPUT_RUNS, play, type RunOptions } from "./driver.ts";
import { useServerSide } from "./use-server-side.ts";

const RUNS: readonly RunOptions[] = [0, 1, 42, 312_540, 999_999]
  .flatMap((seed): RunOptions[] => [
    { seed, steps: 1000, mode: "clean" },
    { seed, steps: 1000, mode: "foreign" },
  ])
  .concat(BATCH_RUNS, OUTPUT_RUNS);

const why = whyNoNative();

describe.skipIf(why !== undefined)(withReason("the embedded engine and the native module", why), () => {
  const side = useServerSide("native");
  for (const run of RUNS) {
    it(`agree over ${run.steps} ${run.mode} steps of seed ${run.seed}${run.batchShare ? " with batches" : ""}`, async () => {
      expect(await play(side(), run)).toBeUndefined();
    });
  }
});
