/** Scenarios for the time limit of the commands with which a running job changes other jobs. */

import { stepArguments } from "#src/features/flow/commands/flow-steps";
import type { Bytes } from "#src/protocol/bytes";
import { OVERDRAWING } from "#src/protocol/command-classes.generated";
import type { Verb } from "#src/protocol/verbs.generated";
import { callKeys } from "../call-keys.ts";
import { holds, same } from "../expectation.ts";
import { FlowWorld } from "../flow-world.ts";
import type { ScenarioDraft } from "../scenario.ts";

const NEVER = String(Number.MAX_SAFE_INTEGER);

/** Sends each command late and then in time. `keywordOf` gives the word before its time limit. */
function lateThenInTime(keywordOf: (command: Verb) => string): ScenarioDraft["run"] {
  return async (t) => {
    const [parent, first, second, third] = t.ids(4);
    const calls: [Verb, Bytes[], unknown][] = [
      ["HOLD", ["1", "", parent, "work", "", "", "", "c", second, "", "id", ""], 1],
      ["EXPECT", [parent, "", first, "", "id", "", ""], [first]],
      ["CHILD", [parent, "", "id", "", first, "work"], 1],
      ["FADD", stepArguments(["child", parent, "", "id", "", second, "work"]), [1]],
      ["FEDIT", stepArguments(["resume", parent]), [1]],
      ["FFAIL", [first, "boom", "id", parent], 1],
      ["CANCEL", [first, "stop"], 2],
      ["CLEAN", ["pending", second], 1],
      ["ADMIT", ["", "1", third, "work"], []],
      ["SSEND", [third, "paid", "", ""], "sent"],
    ];
    for (const [command, args, reply] of calls) {
      const keys = callKeys(command, args, { base: t.base });
      const before = await t.snapshot();
      const error = await t.rejection(command, keys, [keywordOf(command), "1", ...args]);
      holds(error.startsWith("EMQSTALE the call arrived too late"), `a late ${command} failed with ${error}`);
      same(await t.snapshot(), before, `the keys after a late ${command}`);
      const inTime = await t.engine.act(command, keys, [keywordOf(command), NEVER, ...args]);
      same(inTime, reply, `the reply of ${command} in time`);
    }
  };
}

export const timeLimitScenarios: readonly ScenarioDraft[] = [
  {
    name: "time_limit",
    contract: "A call that arrives after its time limit changes nothing. One that arrives in time runs as usual.",
    run: lateThenInTime(() => "until"),
  },
  {
    name: "overdraw_time_limit",
    contract: "A call that may exceed maxmemory has the same time limit, and the same effect.",
    run: lateThenInTime((command) => (OVERDRAWING.has(command) ? "overdraw" : "until")),
  },
  {
    name: "fedit_forget",
    contract: "Only the parent's current run can erase the ignored failure of a child.",
    async run(t) {
      const world = new FlowWorld(t);
      const { id, attempts } = await t.active();
      const child = t.id();
      const forget = (token: number) => world.edit(["forget", id, child, String(token)]);
      await world.flows.expect(t.queue, id, [{ id: child, queue: "", policy: "id", key: "" }], attempts);
      same(await forget(attempts), [0], "the reply for an open child");
      await world.edit(["fail", id, child, "id", "boom"]);
      same([await forget(attempts + 1), await forget(attempts)], [[0], [1]], "the replies for each token");
      same([await world.childHash(id, "children"), await world.childHash(id, "unsuccessful")], [{}, {}], "the parent");
    },
  },
  {
    name: "fedit_relist",
    contract: "The parent's current run can rewrite or delete a child's stamped entry, and the count follows.",
    async run(t) {
      const world = new FlowWorld(t);
      const { id, attempts } = await t.active();
      const child = t.id();
      const entry = "fp\0\0\0a\x001   digest";
      const relist = async (next: string, outcome: string, token = attempts) => [
        Number(await world.edit(["relist", id, child, String(token), next, outcome, "boom"])),
        await world.open(id),
        await world.childHash(id, "unsuccessful"),
      ];
      await world.flows.expect(t.queue, id, [{ id: child, queue: "", policy: "fp", key: "a\x001   digest" }], attempts);
      same(await world.childHash(id, "children"), { [child]: entry }, "the stamped entry");
      same(await relist("", "", attempts + 1), [0, "1", {}], "the effect of a stale token");
      for (const repeat of ["", " again"])
        same(await relist(entry, "ignored"), [1, "0", { [child]: "boom" }], `the effect of ignoring it${repeat}`);
      same(await relist(entry, "open"), [1, "1", {}], "the effect of reopening it");
      await world.edit(["fail", id, child, "fp", "no"]);
      await relist(entry, "");
      same(await world.childHash(id, "failed"), { [child]: "no" }, "the failures under the same policy");
      await relist("id\0", "");
      same(await world.childHash(id, "failed"), {}, "the failures under another policy");
      for (const repeat of ["", " again"])
        same(await relist("", ""), [1, "0", {}], `the effect of deleting it${repeat}`);
      same(await world.childHash(id, "children"), {}, "the children");
    },
  },
];
