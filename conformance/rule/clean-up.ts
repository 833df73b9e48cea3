/** Scenarios for jobs that clean up before they die. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { journalOf, NEVER, suspended, withStep } from "../step-world.ts";
import type { Trial } from "../trial.ts";

/** Returns an active job with token 1 that has started a step with an undo. */
async function withUndo(t: Trial): Promise<string> {
  const id = await withStep(t);
  await t.act("SSAVE", [id, "1", "2", "clean_up", "declared"]);
  return id;
}

export const cleanUpScenarios: readonly ScenarioDraft[] = [
  {
    name: "undo_before_death",
    contract: "A job with undos is requeued instead of dying. If it then dies all the same, its error says so.",
    async run(t) {
      const id = await withUndo(t);
      same(await t.act("RETRY", [id, "1", "0", "1", "boom"]), "scheduled", "its last failure");
      same([await t.members("pending"), await t.field(id, "clean_up")], [[id], "running"], "the job");
      same(await journalOf(t, id, "dying"), ["boom"], "its journal");
      await t.act("CLAIM", ["30000"]);
      same(await t.act("RETRY", [id, "2", "0", "0", "again"]), "dead", "a final failure of the clean-up");
      same(await t.field(id, "last_error"), "Clean-up failed: again", "its error");
    },
  },
  {
    name: "no_age_for_failed_clean_up",
    contract: "A job that dies with a failed clean-up gets no age limit, and `SWEEP` drops one that it already has.",
    async run(t) {
      const [failed, crashed] = [await withUndo(t), await withUndo(t)];
      for (const id of [failed, crashed]) await t.act("SSAVE", [id, "1", "3", "clean_up", "running"]);
      same(await t.act("RETRY", [failed, "1", "0", "0", "no", "9", "1"]), "dead", "a failure");
      await t.command("HSET", t.row(crashed), "stalled", "9", "opts", '{"removeOnFail":{"age":1}}');
      await t.command("ZADD", t.key("active"), "1", crashed);
      await t.act("SWEEP", ["1", "100", "10000", "1"]);
      same([await t.field(crashed, "state"), await t.members("expiry")], ["dead", []], "a crash, and the limits");
      await t.command("ZADD", t.key("expiry"), "1", failed);
      await t.act("SWEEP", ["1", "100", "9"]);
      same([await t.field(failed, "state"), await t.members("expiry")], ["dead", []], "an earlier release's limit");
    },
  },
  {
    name: "remove_keeps_undos",
    contract: "With `keep_undos`, `REMOVE` keeps a job whose undos are declared, running or failed.",
    async run(t) {
      const id = await withUndo(t);
      const remove = (job: string) => t.act("REMOVE", [job, "", "keep_undos"]);
      same(await remove(id), -2, "a job with a declared undo");
      await t.act("SSAVE", [id, "1", "3", "w:committed", "1"]);
      await t.act("RETRY", [id, "1", "0", "1", "boom"]);
      same(await remove(id), -2, "a job that is cleaning up, even after a commit");
      await t.act("CLAIM", ["30000"]);
      same(await t.act("RETRY", [id, "2", "0", "0", "again"]), "dead", "a final failure of the clean-up");
      same([await remove(id), await t.members("dead")], [-2, [id]], "a job whose clean-up has failed");
      same([await t.act("REMOVE", [id, ""]), await remove(id)], [1, -1], "a call without the word, and the next one");
      for (const change of [
        ["w:committed", "1"],
        ["clean_up", "done"],
      ]) {
        const free = await withUndo(t);
        await t.act("SSAVE", [free, "1", "3", ...change]);
        same(await remove(free), 1, `a job with ${change.join(" ")}`);
      }
      const locked = await t.enqueued();
      await t.command("HSET", t.row(locked), "lock", "w");
      same(await t.rejectionOf("REMOVE", [locked, "", "keep_undos"]), "EMQLOCK job is locked", "a locked job");
    },
  },
  {
    name: "clean_keeps_undos",
    contract: "With `keep_undos`, `CLEAN` removes the other jobs, and lists those that owe an undo in any state.",
    async run(t) {
      const ids = [await withUndo(t), await withUndo(t), await withStep(t)] as const;
      const [owing, committed] = ids;
      await t.act("SSAVE", [committed, "1", "3", "w:committed", "1"]);
      const clean = (word: string) => t.act("CLEAN", ["scheduled", ...ids, word]);
      same(await clean("keep_undos"), [0, [owing]], "the reply while they run");
      for (const id of ids) await t.act("SPARK", [id, "1", "0", NEVER, "0", ""]);
      same(await clean("keep_undos"), [2, [owing]], "the reply while they are suspended");
      same(await t.members("schedule"), [owing], "the jobs that are left");
      same(await clean("fail"), 1, "a call without the word");
      same(await clean("keep_undos"), [0, []], "the reply when all are gone");
    },
  },
  {
    name: "cancel_place",
    contract: "A cancellation is ordered among messages, and keeps a job active until its worker has seen it.",
    async run(t) {
      const id = await withStep(t);
      await t.act("SSEND", [id, "go", "", ""]);
      await t.act("CANCEL", [id, "stop"]);
      await t.act("SSEND", [id, "go", "", ""]);
      await t.act("CANCEL", [id, "again"]);
      const [place] = (await journalOf(t, id, "cancel_at")) as string[];
      same(place?.split(" ")[1], "1", "the last message before it");
      same(await t.act("SPARK", [id, "1", "2", NEVER, "0", ""]), 0, "a suspension");
      const reply = (await t.act("SSAVE", [id, "1", "2", "cancel_seen", "1", "unread", ""])) as unknown[];
      same(reply.slice(1), ["again", 2], "the reason and the unread messages");
      same(await t.act("SPARK", [id, "1", "2", NEVER, "0", ""]), 1, "a suspension that has seen it");
    },
  },
  {
    name: "cancel_force",
    contract: "A forced cancellation fails a job at once, and a retry can repeat only its clean-up.",
    async run(t) {
      const id = await withUndo(t);
      await t.act("SPARK", [id, "1", "0", NEVER, "0", ""]);
      same(await t.act("CANCEL", [id, "stuck", "fail", "force"]), 3, "the reply");
      same(
        [await t.members("dead"), await t.members("schedule"), await t.members("pending")],
        [[id], [], []],
        "the sets",
      );
      same(await t.act("SREWIND", [id, "dead", "", "clean_up"]), "ok", "the mark");
      await t.act("REPROCESS", [id]);
      const fields = await journalOf(t, id, "s:a", "from", "was_cancelled", "dying", "cancel_at");
      same(fields, ["done", "{}", "stuck", "stuck", null], "its journal");
    },
  },
  {
    name: "ssend_any",
    contract: "With `any`, a message makes a job that waits for other names due within a second.",
    async run(t) {
      const id = await suspended(t);
      same(await t.act("SSEND", [id, "other", "", "", "any"]), "sent", "the reply");
      const message = await journalOf(t, id, "m:1");
      const delay = ((await t.score("schedule", id)) ?? 0) - Number.parseInt(String(message), 10);
      same(delay >= 1000 && delay < 2000, true, "whether it is due a second after the message");
    },
  },
];
