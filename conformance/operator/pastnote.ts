/** `PASTNOTE` scenarios. */

import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { noteOf } from "../snapshot-world.ts";

export const pastnoteScenarios: readonly ScenarioDraft[] = [
  {
    name: "pastnote_leader",
    contract: "One value leads until it gives up or its time ends.",
    async run(t) {
      const lead = (token: string, ms: string) => t.act("PASTNOTE", ["leader", token, ms]);
      same([await lead("a", "60000"), await lead("b", "60000")], ["a", "a"], "the leaders");
      same([await lead("a", "0"), await lead("b", "1")], ["a", "b"], "the leaders after the first has given up");
      await t.advance(5);
      same(await lead("a", "1"), "a", "the leader after the time of the second");
    },
  },
  {
    name: "pastnote_link_and_gap",
    contract: "Only `new_link` replaces a link, and a gap's time is the server's, or later, and never goes back.",
    async run(t) {
      const note = (name: string, value: string) => t.act("PASTNOTE", [name, value]);
      same([await note("link", "a"), await note("link", "b"), await note("new_link", "c")], ["a", "a", "c"], "links");
      const before = await t.port.serverNow();
      await note("saved", "7");
      await note("gap", "why");
      same(await noteOf(t, "link", "saved", "gap"), ["c", "7", "why"], "the notes");
      holds(Number(await noteOf(t, "gap_at")) >= before, "the gap has no time");
      await t.act("PASTNOTE", ["gap", "ahead", "86400000"]);
      await note("gap", "why");
      holds(Number(await noteOf(t, "gap_at")) >= before + 86_400_000, "the gap has gone back");
    },
  },
];
