/** `TPRUNE` scenarios: tags, their index and passive messages. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { journalOf } from "../step-world.ts";

const SWEEP = ["3", "25", "100", "0", "0", "0", "upkeep", "deadlines", "deaths", "tags"];

export const tpruneScenarios: readonly ScenarioDraft[] = [
  {
    name: "tags_are_stored_and_listed",
    contract: "Jobs, replacements and the jobs of a flow are listed under 1 to 10 valid tags.",
    async run(t) {
      const [job, parent, child] = [t.id(), t.id(), t.id()];
      for (const tags of ["", "a", "\0", "a\0b", "{a}\0", "a\0".repeat(11)])
        same(await t.rejectionOf("ADMIT", ["y", "1", job, "p", tags]), "ERR EMQ.ADMIT bad argument tags", "bad tags");
      await t.act("ADMIT", ["dmy", "1", job, "p", "x", "replace", "a\0b\0"]);
      await t.act("ADMIT", ["dmy", "1", t.id(), "p", "x", "replace", "b\0c\0"]);
      same(await t.field(job, "tags"), "b\0c\0", "the replaced job");
      await t.act("HOLD", ["1", "y", parent, "p", "d\0"]);
      await t.act("CHILD", [parent, "", "fp", "xy", child, "p", "600000", "e\0"]);
      same(await t.act("TPRUNE", ["1"]), [5, 1], "the counts");
      same(await t.members("gindex:tags"), [`b\0${job}`, `c\0${job}`, `d\0${parent}`, `e\0${child}`], "the index");
    },
  },
  {
    name: "tprune_drops_stale_entries",
    contract: "A sweep reports the tag index. Pruning drops only the entries of deleted jobs, and not during a pause.",
    async run(t) {
      const hasTags = async () => ((await t.act("SWEEP", SWEEP)) as unknown[]).at(-1);
      same(await hasTags(), 0, "an empty queue");
      const live = t.id();
      await t.command("ZADD", t.key("gindex:tags"), ...Array.from({ length: 39 }, () => ["0", `a\0${t.id()}`]).flat());
      same(await hasTags(), 1, "an idle queue");
      await t.act("ADMIT", ["y", "1", live, "p", "b\0"]);
      same(await hasTags(), 1, "a busy queue");
      await t.act("QPAUSE", []);
      same(await t.act("TPRUNE", ["50"]), [0, 0], "a paused queue");
      await t.act("QRESUME", []);
      same(((await t.act("TPRUNE", ["2"])) as number[])[0], 20, "the size of a sample");
      await t.act("TPRUNE", ["50"]);
      same(await t.members("gindex:tags"), [`b\0${live}`], "the index");
    },
  },
  {
    name: "untagged_jobs_are_listed_and_pruned",
    contract: "While the index of untagged jobs exists, adds list such jobs, and pruning drops only those that left.",
    async run(t) {
      const index = t.key("gindex:untagged");
      await t.command("HSET", t.key("meta"), "untagged", "1");
      await t.act("ADMIT", ["", "1", t.id(), "p"]);
      same(await t.members("gindex:untagged"), [], "without an index");
      await t.command("ZADD", index, "0", "started");
      same(((await t.act("SWEEP", SWEEP)) as unknown[]).at(-1), 1, "what a sweep reports");
      const ids = [t.id(), t.id(), t.id(), t.id(), t.id(), t.id()] as const;
      const [single, first, second, parent, child, replaced] = ids;
      await t.act("ADMIT", ["", "1", single, "p"]);
      await t.act("ADMIT", ["", "2", first, "p", second, "p", "y", "1", t.id(), "p", "a\0"]);
      await t.act("HOLD", ["2", "", parent, "p"]);
      await t.act("CHILD", [parent, "", "fp", "", child, "p"]);
      await t.act("CHILD", [parent, "", "fp", "y", t.id(), "p", "a\0"]);
      await t.act("ADMIT", ["dmy", "1", replaced, "p", "x", "replace", "a\0"]);
      await t.act("ADMIT", ["dm", "1", t.id(), "p", "x", "replace"]);
      const entries = ids.map((id) => `\0${id}`);
      same(await t.members("gindex:untagged"), [...entries, "started"], "the index");
      same(((await t.act("SWEEP", SWEEP)) as unknown[]).at(-1), 1, "what a sweep reports of both indexes");
      await t.act("ADMIT", ["dmy", "1", t.id(), "p", "x", "replace", "a\0"]);
      await t.command("ZADD", index, "0", `\0${t.id()}`);
      same(await t.act("TPRUNE", ["50"]), [11, 2], "the counts");
      same(await t.members("gindex:untagged"), [...entries.slice(0, -1), "started"], "the pruned index");
    },
  },
  {
    name: "passive_messages_start_no_successor",
    contract: "A passive message goes along to a successor, which keeps the tags, but never starts one.",
    async run(t) {
      const [first, next] = [t.id(), t.id()];
      const finish = async (id: string, successor: string) => {
        await t.jobs.claim(t.queue, 600_000);
        return await t.act("SFINISH", [id, "1", successor, "0", "0", "0"]);
      };
      const send = (id: string, key: string) => t.act("SSEND", [id, "paid", "d", key, "any_passive"]);
      await t.act("SSTART", ["go", "d", "", "jy", "1", first, "p", "ada", "a\0"]);
      same([await send(first, "k1"), await send(first, "k1")], ["sent", "duplicate"], "a message and its repeat");
      same(await finish(first, next), "passed_on", "a job with another unread message");
      same([await t.field(next, "tags"), await journalOf(t, next, "buffered")], ["a\0", ["2"]], "the successor");
      same([await send(next, "k1"), await send(next, "k2")], ["duplicate", "sent"], "its messages");
      same(await finish(next, t.id()), "unread", "a successor that has only received a passive message");
    },
  },
];
