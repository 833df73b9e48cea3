/** `PASTDROP` scenarios. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { dropAll, entries, noteOf, turnOn } from "../snapshot-world.ts";
import { withStep } from "../step-world.ts";

export const pastdropScenarios: readonly ScenarioDraft[] = [
  {
    name: "pastdrop_oldest",
    contract:
      "It deletes the oldest snapshots with their keys, names and bytes, and only if they are still the oldest.",
    async run(t) {
      await turnOn(t);
      await t.act("COMPLETE", [await withStep(t), "1"]);
      const named = t.id();
      await t.act("ADMIT", ["j", "1", named, "p", "%id:a @\n"]);
      await t.act("CANCEL", [named, ""]);
      await t.dead();
      const [, second, third] = await entries(t);
      const drop = (count: string) => t.act("PASTDROP", [count, second?.text ?? ""]);
      same([await drop("1"), await drop("4"), await drop("2"), await drop("2")], [0, 0, 1, 0], "the replies");
      same(await noteOf(t, "bytes"), [String(third?.bytes)], "the backlog");
      same(await t.members("past:names"), [`${third?.id}\0${third?.text}`], "the names");
      await dropAll(t);
      const left = [...(await t.snapshot()).keys()].filter((key) => key.includes("past:"));
      same(
        left.map((key) => key.slice(key.indexOf("past:"))),
        ["past:state"],
        "the keys of history",
      );
      same(await noteOf(t, "bytes", "since"), [null, null], "the counters");
    },
  },
];
