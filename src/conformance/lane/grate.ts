/** `GRATE` argument bounds. See rule/limits.ts for rate enforcement. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";

export const grateScenarios: readonly ScenarioDraft[] = [
  {
    name: "limits_full",
    contract: "Exceeding the number of lane rates fails before any write; existing rates can still be changed.",
    async run(t) {
      const fields = Array.from({ length: 100_000 }, (_, at) => [`ml${at}`, "1", `dl${at}`, "1", `ll${at}`, "0"]);
      for (let at = 0; at < fields.length; at += 1000) {
        await t.command("HSET", t.key("rate"), ...fields.slice(at, at + 1000).flat());
      }
      const rate = ["2", "1000", "window", "0"];
      same(await t.rejectionOf("GRATE", ["x", ...rate]), "EMQFULL settings of lanes", "one more lane");
      same(await t.act("GRATE", ["l7", ...rate]), 1, "a lane that has a rate");
      same(await t.act("GRATE", ["x", "0", "1", "window", "0"]), 1, "removing a rate that is not set");
    },
  },
];
