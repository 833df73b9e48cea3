/** `PASTPOLICY` scenarios. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { entries, noteOf, produce, REFUSED, turnOn } from "../snapshot-world.ts";

export const pastpolicyScenarios: readonly ScenarioDraft[] = [
  {
    name: "pastpolicy_if_absent",
    contract: "With `if_absent`, it stores a first policy, but neither replaces one nor undoes turning history off.",
    async run(t) {
      const declare = (when: string, bound: string) => t.act("PASTPOLICY", [when, bound, "1", "5000"]);
      same([await declare("if_absent", "7"), await declare("if_absent", "8")], [1, 0], "the replies");
      same(await noteOf(t, "bound", "required", "age"), ["7", "1", "5000"], "the policy");
      same([await declare("always", "0"), await declare("if_absent", "8")], [1, 0], "the replies once it is off");
      same(await noteOf(t, "bound", "off"), [null, "1"], "the state");
      await declare("always", "9");
      same(await noteOf(t, "bound", "off"), ["9", null], "the state once it is on again");
    },
  },
  {
    name: "pastpolicy_reviews_backlog",
    contract: "A new policy refuses or lets in producers at once, and keeps the snapshots that wait.",
    async run(t) {
      await turnOn(t);
      await t.dead();
      for (const [bound, required, reply] of [
        [1, "1", REFUSED],
        [1, "0", []],
        [1, "1", REFUSED],
        [2 ** 20, "1", []],
        [1, "1", REFUSED],
        [0, "1", []],
      ] as const) {
        await turnOn(t, bound, required);
        same(await produce(t), reply, `an add under the bound ${bound} and required ${required}`);
      }
      same((await entries(t)).length, 1, "the snapshots");
    },
  },
];
