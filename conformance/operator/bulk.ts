/** `BULK` scenarios: it changes plain jobs as `RELEASE` and `CANCEL` do, and lets none overtake another job. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

async function scheduled(t: Trial, count: number, lane?: string): Promise<string[]> {
  const ids = t.ids(count);
  const jobs = ids.map((id) => ({ id, payload: "p", dueInMs: LEASE_MS, ...(lane !== undefined && { lane }) }));
  await t.jobs.admit(t.queue, jobs);
  return ids;
}

export const bulkScenarios: readonly ScenarioDraft[] = [
  {
    name: "bulk_promote",
    contract: "Scheduled plain jobs become pending, in their lanes too. A job that is gone is passed over.",
    async run(t) {
      const [loose, inLane] = [await scheduled(t, 2), await scheduled(t, 1, "lane-a")];
      same(await t.act("BULK", ["promote", "", t.id(), ...loose, ...inLane]), [0, 1, 1, 1], "the reply");
      same([await t.members("pending"), await t.members("g:lane-a:pending")], [loose, inLane], "the pending jobs");
      same([await t.members("schedule"), await t.list("ring")], [[], ["lane-a"]], "the schedule and the ring");
      same(await t.act("BULK", ["promote", "", ...loose]), [], "the reply for pending jobs");
    },
  },
  {
    name: "bulk_cancel",
    contract: "Pending and scheduled plain jobs are deleted, each with the event of its cancellation.",
    async run(t) {
      const ids = [await t.enqueued(), ...(await scheduled(t, 2, "lane-a"))];
      await t.act("RELEASE", [ids[1] ?? ""]);
      await t.command("SET", t.key("listeners"), "0");
      const messages = await t.messages(t.key("events"));
      same(await t.act("BULK", ["cancel", "why", ...ids, ...ids]), [1, 1, 1, 0, 0, 0], "the reply");
      await t.until(() => messages.length === ids.length, "the events");
      const states = ["pending", "pending", "scheduled"];
      const events = ids.map((job, at) =>
        JSON.stringify({ event: "cancelled", job, state: states[at], reason: "why" }),
      );
      same(messages, events, "the events");
      for (const key of [...ids.map((id) => t.row(id)), ...["pending", "schedule", "ring"].map((type) => t.key(type))])
        same(await t.exists(key), false, `the key ${key}`);
    },
  },
  {
    name: "bulk_groups",
    contract: "BULK and CLEAN delete a run of jobs without a lane from every set, and save the tokens of claimed ones.",
    async run(t) {
      for (const command of ["BULK", "CLEAN"] as const) {
        const [retried, first = "", last = ""] = [await t.dead(), ...(await scheduled(t, 2))];
        const [inLane = ""] = await scheduled(t, 1, "lane-a");
        await t.act("FEDIT", ["plain", "1", retried]);
        await t.act("BULK", ["promote", "", first, inLane, last]);
        await t.command("ZADD", t.key("completed"), "1", first);
        const ids = [retried, first, inLane, last];
        const reply = await t.act(command, command === "BULK" ? ["cancel", "", ...ids] : ["pending", ...ids]);
        same(reply, command === "BULK" ? [1, 1, 1, 1] : 4, `the reply of ${command}`);
        for (const key of [...ids.map((id) => t.row(id)), ...["pending", "completed", "ring"].map((set) => t.key(set))])
          same(await t.exists(key), false, `the key ${key}`);
        same(await t.members("tokens"), [retried], "the saved tokens");
        await t.command("DEL", t.key("tokens"));
      }
    },
  },
  {
    name: "bulk_stops",
    contract: "A call stops before a job that is active, dead or not plain, and takes up to 100 IDs.",
    async run(t) {
      const [dead, { id: active }] = [await t.dead(), await t.active()];
      for (const action of ["promote", "cancel"]) {
        const [first = "", marked = "", last = ""] = await scheduled(t, 3);
        await t.command("HSET", t.row(marked), "a_later_rule", "1");
        same(await t.act("BULK", [action, "", first, marked, last]), [1], `the reply of ${action}`);
        for (const id of [dead, active]) same(await t.act("BULK", [action, "", id, last]), [], "a later reply");
        for (const id of [marked, last]) same(await t.jobs.getState(t.queue, id), "scheduled", "a job that is left");
        await t.command("HDEL", t.row(marked), "a_later_rule");
      }
      same(await t.rejectionOf("BULK", ["cancel", "", ...t.ids(101)]), "ERR EMQ.BULK bad argument ids", "the error");
    },
  },
  {
    name: "bulk_budget",
    contract: "A call takes 100 small jobs, but fewer that are in lanes.",
    async run(t) {
      const count = async (ids: string[]) => ((await t.act("BULK", ["promote", "", ...ids])) as unknown[]).length;
      same([await count(await scheduled(t, 100)), await count(await scheduled(t, 100, "lane-a"))], [100, 53], "jobs");
    },
  },
  {
    name: "bulk_retry",
    contract:
      "The step plain of FEDIT retries jobs up to the first that is not dead and plain, and fewer with long errors.",
    async run(t) {
      const retry = async (ids: string[]) => await t.act("FEDIT", ["plain", String(ids.length), ...ids]);
      const [first, withdrawn, last] = [await t.dead(), await t.dead(), await t.dead()];
      const long: string[] = [];
      while (long.length < 7) long.push(await t.dead("e".repeat(4096)));
      await t.command("HSET", t.row(withdrawn), "withdrawn", "");
      await t.takeTokens();
      same([await retry([first, withdrawn, last]), await t.tokens()], [[[1]], 1], "the reply and wake-up signals");
      for (const id of [first, t.id()]) same(await retry([id, last]), [[]], "the reply for a job that is not dead");
      same(await t.members("pending"), [first], "the pending jobs");
      same(await retry(long), [[1, 1, 1, 1]], "the reply for long errors");
    },
  },
  {
    name: "retry_terms",
    contract: "With if, the steps plain and retry of FEDIT leave a job that ended after the time, or lacks the step.",
    async run(t) {
      for (const [name = "", ...mode] of [["plain"], ["retry", "bulk"]]) {
        const id = await t.dead();
        const endedAt = Number(await t.command("HGET", t.row(id), "finished_at"));
        const retry = (time: number, step: string) =>
          t.act("FEDIT", [name, String(mode.length + 4), ...mode, "if", String(time), step, id]);
        same(await retry(endedAt - 1, ""), [[0]], `the reply of ${name} for an earlier time`);
        same(await retry(endedAt, "charge"), [[0]], `the reply of ${name} for a missing step`);
        same(await retry(endedAt, ""), [[1]], `the reply of ${name} for the time of its death`);
      }
    },
  },
];
