/** `PASTRESTORE` scenarios. */

import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { endings, turnOn } from "../snapshot-world.ts";
import type { Trial } from "../trial.ts";

const ALIAS = "%id:a";

/** Stages a dead job with a step, restores it as the ending `sequence`, and returns the reply. */
async function restore(t: Trial, id: string, { sequence = 5, ageMs = 0, lost = 0, state = "dead" } = {}) {
  const fields = Object.entries({ state, attempts: "1", payload: "p", finished_at: "9", dedup: "", alias: ALIAS });
  await t.act("PASTSTAGE", ["7", "", ...fields.flat(), "steps", "started"]);
  await t.act("PASTSTAGE", ["7", "steps", "s:a", "done"]);
  await t.act("PASTSTAGE", ["7", "sent", "1", "key"]);
  await t.act("PASTSTAGE", ["7", "dependencies", "0"]);
  const [time, items] = [(await t.port.serverNow()) - ageMs, fields.length + 4 + lost];
  return await t.act("PASTRESTORE", [id, "restore", ...[time, sequence, 7, items].map(String)]);
}

const release = (t: Trial, id: string, time: string) => t.act("PASTRESTORE", [id, "release", time, "0", "0", "0"]);

export const pastrestoreScenarios: readonly ScenarioDraft[] = [
  {
    name: "pastrestore_once",
    contract: "An ending comes back once, as a retained job with its steps and alias, until retention deletes it.",
    async run(t) {
      const id = t.id();
      same(await restore(t, id), 1, "the reply");
      same([await t.members("dead"), await t.command("GET", t.key(`de:${ALIAS}`))], [[id], id], "its set and alias");
      holds((await t.score("expiry", id)) !== null, "it has no age limit");
      const steps = `${t.row(id)}:steps`;
      same([await t.command("HGET", steps, "s:a"), await t.command("PTTL", steps)], ["done", -1], "its steps");
      same([await t.command("PTTL", t.row(id)), await restore(t, id, { sequence: 6 })], [-1, 0], "while it exists");
      await t.act("REMOVE", [id, ""]);
      same([await restore(t, id), await restore(t, id, { sequence: 6 })], [0, 1], "the same ending, and a later one");
    },
  },
  {
    name: "pastrestore_refusals",
    contract: "A restore that is late, lacks a slice or has an unfinished job changes nothing.",
    async run(t) {
      const id = t.id();
      for (const fault of [{ ageMs: 31_000 }, { lost: 1 }, { state: "pending" }])
        same([await restore(t, id, fault), await t.exists(t.row(id))], [0, false], JSON.stringify(fault));
      const foreign = ["EVT00000000000", "restore", "0", "0", "0", "0"];
      same(await t.rejectionOf("PASTRESTORE", foreign), "EMQKIND job id must be JOB-namespaced", "another kind of ID");
    },
  },
  {
    name: "pastrestore_release",
    contract: "A release deletes a restored job without a snapshot and allows another restore, unless it was retried.",
    async run(t) {
      await turnOn(t);
      const id = t.id();
      await restore(t, id);
      same([await release(t, id, "8"), await release(t, id, "9")], [0, 1], "the replies");
      same(
        [await t.exists(t.row(id)), await t.exists(t.key(`de:${ALIAS}`)), await endings(t)],
        [false, false, []],
        "keys",
      );
      same(await restore(t, id), 1, "the next restore");
      await t.act("REPROCESS", [id]);
      same([await release(t, id, "9"), await t.score("expiry", id)], [0, null], "the release after a retry");
    },
  },
];
