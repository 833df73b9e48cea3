/** `SAMEND` scenarios: an operator's write to a journal. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { journalOf, suspended, withStep } from "../step-world.ts";

export const samendScenarios: readonly ScenarioDraft[] = [
  {
    name: "samend_writes_and_resumes",
    contract: "It stores the changes and resumes the job, unless the job runs or the token or write is out of date.",
    async run(t) {
      same(await t.act("SAMEND", [await withStep(t), "1", "2", "s:a", "new"]), 0, "an active job");
      const id = await suspended(t);
      same(await t.act("SAMEND", [id, "2", "2", "s:a", "new"]), 0, "another token");
      same(
        [await t.act("SAMEND", [id, "1", "2", "s:a", "new"]), await t.field(id, "state")],
        [1, "pending"],
        "the write",
      );
      same(await t.act("SAMEND", [id, "1", "2", "s:a", "late"]), 0, "a second write with that number");
      same(await journalOf(t, id, "s:a", "writes"), ["new", "2"], "the journal");
    },
  },
  {
    name: "samend_writes_to_a_failed_clean_up",
    contract: "A write that begins with `w:failed` is only for a dead job with a failed clean-up, which stays dead.",
    async run(t) {
      const id = await withStep(t);
      await t.act("SSAVE", [id, "1", "2", "clean_up", "failed"]);
      const write = [id, "1", "3", "w:failed", "1", "s:a", "new"];
      same(await t.act("SAMEND", write), 0, "a job that is not dead");
      await t.act("CANCEL", [id, "no", "fail", "force"]);
      same(await t.act("SAMEND", [id, "1", "3", "s:a", "new"]), 0, "a write for a waiting job");
      same([await t.act("SAMEND", write), await t.field(id, "state")], [1, "dead"], "the write");
      same(await journalOf(t, id, "s:a", "writes"), ["new", "3"], "the journal");
    },
  },
];
