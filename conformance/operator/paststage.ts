/** `PASTSTAGE` scenarios. */

import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";

export const paststageScenarios: readonly ScenarioDraft[] = [
  {
    name: "paststage_slices",
    contract: "Slices add up in keys that expire. One without whole entries is rejected.",
    async run(t) {
      for (const lines of [["a", "b"], ["c"]]) same(await t.act("PASTSTAGE", ["7", "logs", ...lines]), 1, "the reply");
      same(await t.list("past:stage:7:logs"), ["a", "b", "c"], "the lines");
      const lifeMs = Number(await t.command("PTTL", t.key("past:stage:7:logs")));
      holds(lifeMs > 0 && lifeMs <= 60_000, `the key expires in ${lifeMs} ms`);
      for (const bad of [["logs"], ["", "field"], ["sent", "x", "member"], ["dependencies", "1", "2"]])
        same(await t.rejectionOf("PASTSTAGE", ["7", ...bad]), "ERR EMQ.PASTSTAGE bad argument item", bad.join(" "));
    },
  },
];
