/** `PADJUST` scenarios: pauses and refunds. */

import type { Reply } from "#src/core/engine/engine";
import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { hourly, outcomeOf, takePermit } from "./ptake.ts";

export const padjustScenarios: readonly ScenarioDraft[] = [
  {
    name: "padjust_pause",
    contract: "A paused limiter grants nothing, and a shorter pause does not end a longer one.",
    async run(t) {
      await t.act("PADJUST", ["600000", "0", "0"]);
      const pausedMs = await t.act("PADJUST", ["1", "0", "0"]);
      holds(Number(pausedMs) > 500_000, "the pause was shortened");
      same(await outcomeOf(t, "a", { concurrency: 9, rank: "started" }), "later", "a caller");
    },
  },
  {
    name: "padjust_resume",
    contract: "An empty pause ends the pause.",
    async run(t) {
      await t.act("PADJUST", ["600000", "0", "0"]);
      same(await t.act("PADJUST", ["", "0", "0"]), 0, "the ms until the pause ends");
      same(await outcomeOf(t, "a", { concurrency: 9 }), "granted", "a caller");
    },
  },
  {
    name: "padjust_refund",
    contract: "A refund returns a call's cost, unless it was charged to a window that has ended.",
    async run(t) {
      for (const algorithm of ["window", "sliding"]) {
        const rates = hourly(10, algorithm);
        const [, at] = await takePermit(t, "a", { cost: 7, rates });
        const left = async (chargedAt: number) => {
          await t.act("PADJUST", ["0", "7", String(chargedAt), ...rates]);
          return ((await t.act("PSTATUS", rates)) as Reply[])[3];
        };
        same([await left(1), await left(at)], [[3], [10]], `the units left of a ${algorithm}`);
      }
    },
  },
];
