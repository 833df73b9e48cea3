/** `SPOLL` scenarios: new messages and child outcomes. */

import { listOf } from "../../features/command/command-reply.ts";
import { same } from "../expectation.ts";
import { FlowWorld } from "../flow-world.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { withStep } from "../step-world.ts";

export const spollScenarios: readonly ScenarioDraft[] = [
  {
    name: "spoll_signals",
    contract: "A poll returns unseen messages and finished children, each of which raised the version.",
    async run(t) {
      const world = new FlowWorld(t);
      const id = await withStep(t);
      const [done, dead, open] = t.ids(3);
      for (const child of [done, dead, open]) {
        await t.act("EXPECT", [id, "1", child, "", "id", "", ""]);
        await t.act("CHILD", [id, "", "id", "", child, "c"]);
      }
      await world.complete(done, "r");
      await world.die(dead, "boom");
      await t.act("SSEND", [id, "go", "one", ""]);
      await t.act("SSEND", [id, "go", "two", ""]);
      const [, , version, messages = [], children] = listOf(await t.act("SPOLL", [id, "1", done, dead, open]));
      same(version, 4, "the version");
      same(
        listOf(messages).map((part) => String(part).replace(/^\d+/, "T")),
        ["m:2", "T\0go\0two"],
        "the messages",
      );
      same(children, [done, "done", "r", dead, "failed", "boom"], "the children");
      same(await t.act("SPOLL", [t.id(), "0"]), -1, "a deleted job");
    },
  },
];
