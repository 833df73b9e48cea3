/** Programs whose ordered lanes meet deaths and operators, beside a backlog, a bulk cancellation and singleton jobs. */

import { Draw } from "../../runner/draw.ts";
import type { Target } from "../../runner/target.ts";

export const LANES = ["a", "b", "c"] as const;

/** How a job ends until an operator has acted on it. All but the first two must hold their lane. */
export type Trouble = "none" | "rejected" | "fails" | "step fails" | "crashes";

export type Remedy = "retry" | "retryJobs" | "cancel" | "remove" | "removeJobs";

export interface LedgerJob {
  readonly lane: (typeof LANES)[number];
  readonly trouble: Trouble;
  readonly remedy: Remedy;
}

export type Program = ReturnType<typeof programOf>;

export function programOf(seed: number, { unitMs }: Target) {
  const { int, ms, chance, oneOf, times } = new Draw(seed, unitMs);
  const jobs = times(
    6,
    14,
    (): LedgerJob => ({
      lane: oneOf(...LANES),
      trouble: oneOf("none", "none", "none", "none", "rejected", "fails", "fails", "step fails", "crashes"),
      remedy: oneOf("retry", "retryJobs", "cancel", "remove", "removeJobs"),
    }),
  );
  return {
    seed,
    jobs,
    /** Otherwise each lane is ordered by a setting of its own, and other lanes can be prefetched. */
    isOrderedByDefault: chance(),
    continues: chance(0.15),
    keptDead: oneOf(1, undefined),
    concurrency: int(1, 6),
    /** Quick jobs, of which every tenth is rejected. They make workers prefetch and trim the dead jobs. */
    backlog: oneOf(0, 40, 200),
    cancelsBacklog: chance(0.3),
    /** The limits that the lane of the singleton jobs gets, one before each add. */
    singletonLimits: times(0, 4, () => oneOf(5, 5, null, undefined)),
    operatorMs: ms(2, 12),
  };
}
