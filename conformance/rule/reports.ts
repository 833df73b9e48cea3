/** Scenarios for reports and journals that state their cause, which then decides instead of their text. */

import { same } from "../expectation.ts";
import { FlowWorld } from "../flow-world.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { journalOf, withStep } from "../step-world.ts";

const stated = (cause: string, text: string): string => `\0cause:${cause}${text}`;

export const reportScenarios: readonly ScenarioDraft[] = [
  {
    name: "report_removal",
    contract: "A report's prefix decides whether a child was removed or discarded. Without one, its text does.",
    async run(t) {
      const world = new FlowWorld(t);
      const queue = t.otherQueue("far");
      for (const [entry, report, state] of [
        ["co", stated("rem", "gone"), "awaiting_children"],
        ["co", stated("fai", "removed"), "pending"],
        ["co", "removed", "awaiting_children"],
        ["wt", stated("dis", "gone"), "pending"],
        ["wt", stated("fai", "a required child was removed"), "awaiting_children"],
        ["wt", "a required child was removed", "pending"],
      ] as const) {
        const [parent, child, other] = t.ids(3);
        const children = (entry === "co" ? [child, other] : [child]).map((id) => ({ id, queue }));
        await world.hold({ id: parent, children });
        await t.command("HSET", world.row(parent, t.queue, ":children"), child, `${entry}\0${queue}`);
        await world.flows.fail(t.queue, { parent, child, policy: "id", error: report });
        same(await world.state(parent), state, `the parent after ${JSON.stringify(report)}`);
      }
    },
  },
  {
    name: "report_passed_on",
    contract: "A job that dies of a report has only its text as the error, and passes the prefix on, even later.",
    async run(t) {
      const world = new FlowWorld(t);
      const queue = t.otherQueue("far");
      for (const [cause, text, isWaiting] of [
        ["cra", "it crashed", true],
        ["fai", "stalled", true],
        ["cra", "it crashed", false],
        ["fai", "stalled", false],
      ] as const) {
        const report = stated(cause, text);
        const [root, late, parent, child] = t.ids(4);
        const link = (id: string) => [{ id, queue, policy: "fp" }];
        if (isWaiting) await world.hold({ id: parent, children: [{ id: child, queue }] }, t.queue, link(root));
        else {
          await world.child({ id: parent }, root, t.queue, queue);
          await world.claim(parent);
        }
        await t.act("RESULT", [parent, "60000"]);
        await world.flows.fail(t.queue, { parent, child, policy: "fp", error: report });
        if (!isWaiting) same(await t.act("PARK", [parent, "1", "0"]), "dead", "the parent's wait");
        same(await t.field(parent, "last_error"), text, "its error");
        same(await t.command("GET", world.row(parent, t.queue, ":result")), `k${report}`, "its kept outcome");
        same(await t.act("RESULT", [parent, "0"]), ["dead", `k${report}`], "its outcome");
        await world.child({ id: parent }, late, t.queue, queue);
        const signals = [root, late].map((id) => world.failSignal(id, parent, "fp", report, queue));
        same((await world.outbox()).slice(-2), signals, "its signals");
        await t.command("HSET", t.row(parent), "death_cause", stated(cause, "failed 1"));
        same(await t.act("RESULT", [parent, "0"]), ["dead", `k${text}`], "its outcome after another death");
      }
    },
  },
  {
    name: "dying_cause",
    contract: "The field `w:dying` decides whether a job has died of crashes, while its stamp is right.",
    async run(t) {
      for (const [dying, record, death, prefix] of [
        ["it crashed", stated("cra", "it crashed"), "crashed", stated("cra", "")],
        ["stalled", stated("fai", "stalled"), "failed", stated("fai", "")],
        ["stalled", "error 7", "failed", stated("fai", "")],
        ["stalled", "cancel 7", "failed", stated("fai", "")],
        ["stalled", stated("cra", "stalled"), "crashed", ""],
        ["stalled", "error 8", "crashed", ""],
        ["stalled", stated("fai", "expired"), "crashed", ""],
        ["expired", stated("cra", "stalled"), "failed", ""],
      ] as const) {
        const id = await withStep(t);
        await t.act("SSAVE", [id, "1", "2", "dying", dying, "w:dying", record, "clean_up", "done"]);
        await t.act("RETRY", [id, "1", "0", "0", dying]);
        const [cause, at] = [await t.field(id, "death_cause"), await t.field(id, "finished_at")];
        same(cause, `${prefix}${death} ${at}`, `its death after ${JSON.stringify(record)}`);
        same(await t.act("RESULT", [id, "0"]), ["dead", `k${prefix}${dying}`], "its outcome");
      }
    },
  },
  {
    name: "dying_cause_recorded",
    contract: "When the server begins a clean-up, it records the cause in `w:dying`.",
    async run(t) {
      const { flows } = new FlowWorld(t);
      for (const [report, cause, text] of [
        ["boom", "fai", "boom"],
        ["stalled", "cra", "stalled"],
        [stated("cra", "it crashed"), "cra", "it crashed"],
        [stated("fai", "stalled"), "fai", "stalled"],
      ] as const) {
        const parent = await withStep(t);
        const [child] = t.ids(1);
        await t.act("SSAVE", [parent, "1", "2", "clean_up", "declared"]);
        await flows.fail(t.queue, { parent, child, policy: "fp", error: report });
        await t.act("PARK", [parent, "1", "0"]);
        same(await journalOf(t, parent, "dying", "w:dying"), [text, stated(cause, text)], "its journal");
        same(await t.field(parent, "last_error"), text, "its error");
        await t.act("REMOVE", [parent, ""]);
      }
    },
  },
];
