/** The rules of prefetch and reserved claims (docs/protocol/prefetch.md). */

import { type TurnReply, turnReply } from "#src/features/command/turn-call";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

const STARTS_SOON = ["i", "1", "5"];
const FROM_LANES = ["y", "1", "5"];
const STARTS_LATER = ["I", "1", "50"];
const LATER_FROM_LANES = ["Y", "1", "50"];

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
    name: "prefetch_from_lanes",
    contract: "With `y`, prefetch continues the round-robin, and is denied while a lane has a limit or a cooldown.",
    async run(t) {
      await addToLanes(t, ["a", "a", "a", "b", "b", "@name"]);
      same((await claim(t, 0, STARTS_SOON)).prefetch, "denied", "with i");
      await t.command("HSET", t.key("glimit"), "other", "1");
      same((await claim(t, 0, FROM_LANES)).prefetch, "denied", "beside a limit");
      await t.command("DEL", t.key("glimit"));
      await t.command("ZADD", t.key("rest"), "9000000000000", "other");
      same((await claim(t, 0, FROM_LANES)).prefetch, "denied", "beside a cooldown");
      await t.command("DEL", t.key("rest"));
      const { jobs, prefetch } = await claim(t, 1, FROM_LANES);
      same([jobs.map(({ lane }) => lane), prefetch], [["a", "b"], "blocked"], "up to the lane of a job name");
      same(await Promise.all(jobs.map(({ id }) => t.field(id, "reserved"))), [null, "1"], "reservations");
    },
  },
  {
    name: "prefetch_long_window",
    contract:
      "With `I` or `Y`, prefetch is blocked at a job that is awaited or has an alias, and beside listeners and limits.",
    async run(t) {
      const outcome = async (run: readonly string[]) => {
        const { jobs, prefetch } = await claim(t, 0, run);
        return [jobs.length, prefetch];
      };
      for (const inLane of [false, true]) {
        for (const [field, value] of Object.entries({ wait: "0", parent: "0", dedup: "" })) {
          const [, awaited = ""] = inLane ? await addToLanes(t, ["a", "a"]) : await t.enqueuedMany(2);
          await t.command("HSET", t.key(`job:${awaited}`), field, value);
          same(await outcome(inLane ? LATER_FROM_LANES : STARTS_LATER), [1, "blocked"], `before a job with ${field}`);
          same(await outcome(FROM_LANES), [1, "granted"], "with a short window");
        }
      }
      await t.enqueuedMany(3);
      await t.command("SET", t.key("listeners"), "1", "PX", "600000");
      same(await outcome(LATER_FROM_LANES), [0, "denied"], "beside a listener and a busy lane");
      same(await outcome(STARTS_LATER), [0, "blocked"], "beside a listener");
      await t.command("DEL", t.key("listeners"));
      await t.command("HSET", t.key("meta"), "concurrency", "100");
      same(await outcome(STARTS_LATER), [0, "blocked"], "beside a limit");
    },
  },
  {
    name: "prefetch_lane_undo",
    contract: "Undoing prefetched claims gives their lanes the next turns, in the same order.",
    async run(t) {
      const [first = "", second = ""] = await addToLanes(t, ["a", "b", "c", "d", "b"]);
      await t.act("TURN", ["owner", String(LEASE_MS), "0", "p", "1", "2", "0", ...FROM_LANES]);
      await send(t, ["u", "2", first, "1", second, "1"]);
      same(await t.command("LRANGE", t.key("ring"), "0", "-1"), ["a", "b", "c", "d"], "the ring");
    },
  },
  {
    name: "prefetch_lane_drain",
    contract: "Undoing a lane's prefetched claim deletes the job only after a drain that was for its lane.",
    async run(t) {
      const [drained = "", kept = ""] = await addToLanes(t, ["a", "b"]);
      await claim(t, 0, FROM_LANES);
      // As the `DRAIN` of an earlier release does.
      await t.command("HSET", t.key(`job:${kept}`), "drained", "1");
      same(await t.act("GDRAIN", ["a", "1000", "fail", "2"]), 0, "marked jobs behind the last lease");
      same(await t.act("GDRAIN", ["a", "1000", "fail", "0"]), 1, "marked jobs");
      await t.jobs.drain(t.queue);
      await send(t, ["u", "2", drained, "1", kept, "1"]);
      same([await t.field(drained, "state"), await t.field(kept, "state")], [null, "pending"], "the states");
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

/** Adds a job to each lane, and returns the IDs. */
async function addToLanes(t: Trial, lanes: readonly string[]): Promise<string[]> {
  const rows = lanes.map((lane) => ({ id: t.id(), payload: "p", lane }));
  await t.jobs.admit(t.queue, rows);
  return rows.map(({ id }) => id);
}

/** Claims `want` jobs and asks to prefetch ten more. */
async function claim(t: Trial, want: number, run: readonly string[] = []): Promise<TurnReply> {
  return turnReply(await t.act("TURN", ["owner", String(LEASE_MS), String(want), "p", "1", "10", "0", ...run]));
}

async function send(t: Trial, run: readonly string[], worker = "owner"): Promise<TurnReply> {
  return turnReply(await t.act("TURN", [worker, String(LEASE_MS), "0", ...run]));
}
