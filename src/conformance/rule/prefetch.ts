/** The rules of prefetch and reserved claims (docs/protocol/prefetch.md). */

import { type TurnReply, turnReply } from "../../features/command/turn-call.ts";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

const STARTS_SOON = ["i", "1", "5"];

export const prefetchScenarios: readonly ScenarioDraft[] = [
  {
    name: "prefetch_undo",
    contract: "Only the owner can undo a prefetched claim, which restores the job hash exactly.",
    async run(t) {
      const [first = "", second = ""] = await t.enqueuedMany(2);
      const before = await t.fields(second);
      same((await claim(t, 1)).jobs.length, 2, "claimed jobs");
      const rejected = [[0, "EMQSTATE job is not reserved"]];
      same([...(await send(t, ["u", "1", second, "1"], "other")).exceptions], rejected, "undo by another worker");
      same([...(await send(t, ["u", "2", first, "1", second, "1"])).exceptions], rejected, "undo by the owner");
      same(await t.fields(second), before, "the job hash");
      same(await t.members("pending"), [second], "pending");
    },
  },
  {
    name: "prefetch_limited",
    contract: "Prefetch stops at a job with a priority, and is denied on a queue with a limit.",
    async run(t) {
      await t.enqueued();
      await t.jobs.admit(
        t.queue,
        t.ids(2).map((id) => ({ id, payload: "p", priority: 1 })),
      );
      const blocked = await claim(t, 0);
      same([blocked.jobs.length, blocked.prefetch], [1, "blocked"], "before a priority");
      await t.enqueuedMany(3);
      await t.command("HSET", t.key("meta"), "concurrency", "100");
      const denied = await claim(t, 1);
      same([denied.jobs.length, denied.prefetch], [1, "denied"], "with a concurrency limit");
    },
  },
  {
    name: "prefetch_beside_limit",
    contract: "With `i`, prefetch uses up to half of a limit, and is charged to a rate limit.",
    async run(t) {
      await t.enqueuedMany(12);
      await t.command("HSET", t.key("meta"), "concurrency", "6");
      const half = await claim(t, 1, STARTS_SOON);
      same([half.jobs.length, half.prefetch], [3, "blocked"], "at half of a concurrency limit");
      await t.command("HSET", t.key("meta"), "concurrency", "3");
      same((await claim(t, 0, STARTS_SOON)).prefetch, "denied", "at a concurrency limit");
      await t.command("HSET", t.key("meta"), "concurrency", "0", "max", "600000", "duration", "750000");
      const rated = await claim(t, 0, STARTS_SOON);
      same([rated.jobs.length, rated.prefetch], [2, "blocked"], "at half of a rate");
      same(await t.command("HGET", t.key("rate"), "l"), "2", "the usage");
    },
  },
  {
    name: "prefetch_beside_listener",
    contract: "With `i`, prefetch beside a listener leaves the last job, and only the owner's `e` ends a reservation.",
    async run(t) {
      const [first = "", second = "", last = ""] = await t.enqueuedMany(3);
      await t.command("SET", t.key("listeners"), "1", "PX", "600000");
      same((await claim(t, 0)).prefetch, "denied", "without i");
      const reply = await claim(t, 0, STARTS_SOON);
      same([reply.jobs.length, reply.prefetch, reply.isUnannounced], [2, "blocked", true], "with i");
      same(await t.members("pending"), [last], "pending");
      await send(t, ["e", "1", second, "1"], "other");
      await send(t, ["e", "1", first, "1"]);
      same([await t.field(first, "reserved"), await t.field(second, "reserved")], [null, "1"], "reservations");
    },
  },
  {
    name: "prefetch_expiry",
    contract: "An expired reservation counts as a crash only if its start was reported; a late failure still counts.",
    async run(t) {
      const [started = "", reserved = ""] = await t.enqueuedMany(2);
      await claim(t, 0);
      await send(t, ["s", "1", started, "1"]);
      await t.command("ZADD", t.key("active"), "1", started, "1", reserved);
      same(await t.act("SWEEP", ["1", "100"]), [[reserved], [started]], "requeued and dead jobs");
      same(await t.field(reserved, "stalled"), null, "crashes");
      const late = await send(t, ["f", "1", reserved, "1", "0", "1", "failed"]);
      same([...late.exceptions], [[0, "dead"]], "the failure of the only attempt");
      same(await t.field(reserved, "deferred"), null, "interruptions");
    },
  },
];

/** Claims `want` jobs and asks to prefetch ten more. */
async function claim(t: Trial, want: number, run: readonly string[] = []): Promise<TurnReply> {
  return turnReply(await t.act("TURN", ["owner", String(LEASE_MS), String(want), "p", "1", "10", "0", ...run]));
}

async function send(t: Trial, run: readonly string[], worker = "owner"): Promise<TurnReply> {
  return turnReply(await t.act("TURN", [worker, String(LEASE_MS), "0", ...run]));
}
