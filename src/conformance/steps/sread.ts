/** `SREAD` scenarios: a job's journal is read in one call. */

import { listOf } from "../../features/command/command-reply.ts";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { journalOf, withStep } from "../step-world.ts";

export const sreadScenarios: readonly ScenarioDraft[] = [
  {
    name: "sread_journal",
    contract: "The journal counts only while the job hash says that it has one.",
    async run(t) {
      const id = await withStep(t);
      const [, cancel, state, fields = []] = listOf(await t.act("SREAD", [id]));
      same(
        [cancel, state, listOf(fields).map(String).sort()],
        [null, "active", ["1", "done", "s:a", "writes"]],
        "the reply",
      );
      await t.command("HDEL", t.row(id), "steps");
      same(listOf(await t.act("SREAD", [id])).at(-1), [], "what an earlier job with this ID left");
      await t.act("SSAVE", [id, "1", "1", "s:b", "new"]);
      same(await journalOf(t, id, "s:a", "s:b"), [null, "new"], "the journal after its first write");
      same(await t.act("SREAD", [t.id()]), -1, "a deleted job");
    },
  },
];
