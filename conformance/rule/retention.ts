/** Retention scenarios: count limits, age limits and reading retained jobs. */

import type { Settlement } from "#src/features/command/turn-call";
import type { Bytes } from "#src/protocol/bytes";
import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

const request = { worker: "w", leaseMs: LEASE_MS, want: 0 } as const;
const ALL = Number.MAX_SAFE_INTEGER;
const failure = { delayMs: 1, maxAttempts: 1, error: "boom" } as const;

/** Enqueues jobs, claims them and returns their ids. */
async function activeMany(t: Trial, count: number): Promise<string[]> {
  await t.enqueuedMany(count);
  return (await t.jobs.claimBatch(t.queue, count, LEASE_MS)).map(({ id }) => id);
}

const completions = (ids: readonly string[]): Settlement[] =>
  ids.map((id) => ({ op: "r", id, token: 1, result: `"${id}"` }));

/** The IDs of all existing job hashes. */
async function rows(t: Trial): Promise<string[]> {
  const keys = [...(await t.snapshot()).keys()].filter((key) => key.startsWith(t.row("")));
  return keys.map((key) => key.slice(t.row("").length)).sort();
}

export const retentionScenarios: readonly ScenarioDraft[] = [
  {
    name: "keep_completed",
    contract:
      "A retained job stores its state, finish time and result, releases its lease and lane slot, and is counted.",
    async run(t) {
      for (const form of ["COMPLETE", "TURN"]) {
        const id = t.id();
        await t.jobs.admit(t.queue, [{ id, payload: "p", lane: "lane-a" }]);
        const { jobs } = await t.jobs.turn(t.queue, { ...request, want: 1 });
        same(
          jobs.map((job) => job.id),
          [id],
          "claimed",
        );
        const before = await t.port.serverNow();
        if (form === "COMPLETE") await t.jobs.complete(t.queue, id, 1, "{}", { count: ALL, ms: 0 });
        else {
          const settlements = [{ op: "r", id, token: 1, result: "{}" }] as const;
          const terms = { completed: { count: ALL, ms: 0 } };
          same((await t.jobs.turn(t.queue, { ...request, settlements, terms })).exceptions, new Map(), "exceptions");
        }
        const { finished_at, ...fields } = await t.fields(id);
        const expected = { state: "completed", attempts: "1", payload: "p", group: "lane-a", result: "{}", kept: "k" };
        same(fields, expected, `the job hash after ${form}`);
        holds(Number(finished_at) >= before, "finished_at is earlier than the call");
        same(await t.score("completed", id), Number(finished_at), "the score");
        same(await t.jobs.getState(t.queue, id), "completed", "the state");
        same([await t.exists(t.key("gactive")), await t.members("active")], [false, []], "lane and lease");
        same(await t.jobs.complete(t.queue, id, 1), "state", "complete again");
        same(
          (await t.jobs.admit(t.queue, [{ id, payload: "p" }]))[0],
          { outcome: "duplicate", state: "completed" },
          "add",
        );
      }
      same((await t.jobs.getMetrics(t.queue, "completed")).count, 2, "completed jobs");
      same(await t.exists(t.key("expiry")), false, "an expiry without an age");
    },
  },
  {
    name: "keep_count",
    contract: "A count limit keeps the most recently finished jobs; one acknowledgement evicts at most ten.",
    async run(t) {
      const ids = await activeMany(t, 40);
      const settle = async (part: readonly string[], count: number) => {
        const terms = { completed: { count, ms: 0 } };
        await t.jobs.turn(t.queue, { ...request, settlements: completions(part), terms });
        // Distinct timestamps make the finish order match the call order.
        await t.advance(2);
      };
      await settle(ids.slice(0, 30), 30);
      same((await t.members("completed")).length, 30, "kept");
      await settle(ids.slice(30, 31), 3);
      same(await t.members("completed"), [...ids.slice(10, 30), ids[30]], "retained after one acknowledgement");
      await settle(ids.slice(31, 39), 3);
      same((await t.members("completed")).length, 21 + 8 - 17, "retained after eight more acknowledgements");
      await settle(ids.slice(39), 3);
      same(await t.members("completed"), ids.slice(37), "retained at the end");
      same(await rows(t), ids.slice(37), "job hashes");
    },
  },
  {
    name: "keep_count_spares",
    contract: "A count spares the jobs that are kept without a count, or by an age with a larger one.",
    async run(t) {
      const ids = await activeMany(t, 7);
      const keeps = [ALL, 5, 1, 1, 1].map((count, at) => ({ count, ms: at === 1 || at === 2 ? 60_000 : 0 }));
      for (const [at, keep] of keeps.entries()) {
        await t.jobs.complete(t.queue, ids[at] ?? "", 1, "", keep);
        await t.advance(2);
      }
      same(await t.members("completed"), [ids[0], ids[1], ids[4]], "retained after COMPLETE");
      const terms = { completed: { count: 2, ms: 0 } };
      await t.jobs.turn(t.queue, { ...request, settlements: completions(ids.slice(5)), terms });
      same(await rows(t), [ids[0], ids[1], ids[5], ids[6]], "retained after TURN");
    },
  },
  {
    name: "keep_stored_age",
    contract: "Sweeps apply the queue's current age to the jobs that `meta` keeps, whether it is raised or lowered.",
    async run(t) {
      const [own, ...stored] = (await activeMany(t, 4)) as [string, ...string[]];
      const words = ["upkeep", "deadlines", "deaths", "tags", "marked"];
      const sweepUnder = async (ms: number) => {
        await t.command("HSET", t.key("meta"), "keep_ms", String(ms));
        for (let sweeps = 0; sweeps < 5; sweeps++) await t.act("SWEEP", ["3", "2", "5", "0", "0", "0", ...words]);
        return await rows(t);
      };
      await t.command("HSET", t.key("meta"), "keep_ms", "10");
      await t.jobs.complete(t.queue, own, 1, "", { count: 9, ms: 0 });
      await t.jobs.turn(t.queue, { ...request, settlements: completions(stored) });
      await t.advance(30);
      same(await sweepUnder(60_000), [own, ...stored], "retained under a raised age");
      same(await sweepUnder(20), [own], "retained under a lowered age");
    },
  },
  {
    name: "keep_count_removes",
    contract: "A count of 0 deletes the completed job and keeps previously retained jobs.",
    async run(t) {
      const [kept, gone] = (await activeMany(t, 2)) as [string, string];
      await t.jobs.complete(t.queue, kept, 1, "", { count: 1, ms: 0 });
      await t.jobs.complete(t.queue, gone, 1, "", { count: 0, ms: 0 });
      same([await t.members("completed"), await rows(t)], [[kept], [kept]], "kept");
    },
  },
  {
    name: "keep_age_foreign_alias",
    contract: "A sweep fails without changes if an expired job's alias key has the wrong type.",
    async run(t) {
      const [kept, expired] = t.ids(2);
      await t.act("ADMIT", ["j", "1", kept, "p", "a"]);
      await t.claimed();
      await t.jobs.complete(t.queue, kept, 1, "", { count: ALL, ms: 10 });
      await t.jobs.enqueue(t.queue, expired, "p");
      await t.claimed(10);
      await t.advance(30);
      await t.command("DEL", t.key("de:a"));
      await t.command("RPUSH", t.key("de:a"), "x");
      const before = await t.snapshot();
      const sweep = ["9", "9", String(ALL), "0", "0"];
      holds((await t.rejectionOf("SWEEP", sweep)).startsWith("WRONGTYPE"), "SWEEP was not rejected");
      same(await t.snapshot(), before, "all keys");
      await t.command("DEL", t.key("de:a"));
      await t.act("SWEEP", sweep);
      same([await t.members("completed"), await t.members("pending")], [[], [expired]], "after the next sweep");
    },
  },
  {
    name: "keep_age",
    contract: "Age limits are per job; a sweep with retention arguments deletes expired jobs, up to its limit.",
    async run(t) {
      const ids = await activeMany(t, 6);
      const [short, long] = [ids.slice(0, 4), ids.slice(4)];
      const settle = async (part: readonly string[], ms: number) =>
        await t.jobs.turn(t.queue, {
          ...request,
          settlements: completions(part),
          terms: { completed: { count: ALL, ms } },
        });
      await settle(short, 50);
      await settle(long, LEASE_MS);
      const dying = await t.active();
      await t.jobs.retry(t.queue, dying.id, 1, { ...failure, keep: { count: ALL, ms: 50 } });
      await t.jobs.addLog(t.queue, dying.id, "line");
      await t.advance(60);
      same(await t.jobs.sweep(t.queue), { recovered: [], dead: [] }, "a sweep without retention arguments");
      const sweep = async (limit: number) =>
        (await t.jobs.sweep(t.queue, { limit, keep: { count: ALL, ms: 0 } })).expired;
      same(await sweep(0), 0, "a limit of 0");
      same(await sweep(3), 3, "the first sweep");
      same(await sweep(100), 2, "the second");
      same(await sweep(100), 0, "the third");
      same([await t.members("completed"), await t.members("dead"), await rows(t)], [long, [], long], "kept");
      same(await t.exists(`${t.row(dying.id)}:logs`), false, "logs of a deleted dead job");
    },
  },
  {
    name: "keep_dead",
    contract: "A count limit keeps the dead jobs that failed last.",
    async run(t) {
      const ids = await activeMany(t, 5);
      const [oldest, ...rest] = ids as [string, ...string[]];
      const kill = async (id: string, count: number) =>
        await t.jobs.retry(t.queue, id, 1, { ...failure, keep: { count, ms: 0 } });
      for (const id of rest) await kill(id, 9);
      await t.advance(2);
      await kill(oldest, 3);
      same(await t.members("dead"), [...rest.slice(2), oldest], "kept");
      const { state, last_error, finished_at } = await t.fields(oldest);
      same([state, last_error, finished_at !== undefined], ["dead", "boom", true], "the job hash");
      const settled = await t.active();
      const settlements = [{ op: "k", id: settled.id, token: 1, error: "boom" }] as const;
      await t.jobs.turn(t.queue, { ...request, settlements, terms: { dead: { count: 1, ms: 0 } } });
      same([await t.members("dead"), await rows(t)], [[settled.id], [settled.id]], "retained after a TURN");
      const none = await t.active();
      await kill(none.id, 0);
      same(await rows(t), [settled.id], "job hashes after a failure without retention");
      same((await t.jobs.getMetrics(t.queue, "failed")).count, 7, "failed jobs");
    },
  },
  {
    name: "keep_dead_lapsed",
    contract: "A sweep applies its retention arguments to the jobs it fails; without them, all dead jobs are kept.",
    async run(t) {
      const stall = async (keep?: { count: number; ms: number }) => {
        const { id } = await t.active("work", 5);
        await t.advance(10);
        const bounds = keep === undefined ? { maxStalled: 1 } : { maxStalled: 1, keep };
        same((await t.jobs.sweep(t.queue, bounds)).dead, [id], "swept");
        return id;
      };
      const first = await stall();
      const second = await stall();
      same(await t.members("dead"), [first, second], "retained without retention arguments");
      const third = await stall({ count: 1, ms: 0 });
      same([await t.members("dead"), await rows(t)], [[third], [third]], "retained with retention arguments");
      await stall({ count: 0, ms: 0 });
      same(await rows(t), [third], "job hashes after a failure without retention");
    },
  },
  {
    name: "keep_count_only",
    contract: "An `n` run sets the count of completed jobs, overrides the queue's, and resets the rest of a `t` run.",
    async run(t) {
      await t.command("HSET", t.key("meta"), "keep_n", "5", "keep_ms", "5000");
      const [gone, kept, dead] = (await activeMany(t, 3)) as [string, string, string];
      const runs = [
        ["t", "1", "9", "5000", "0", "0", "0"],
        ["n", "1", "0", "c", "1", gone, "1"],
        ["n", "1", "2", "c", "1", kept, "1", "k", "1", dead, "1", "boom"],
      ];
      same(await t.act("TURN", ["w", "1", "0", ...runs.flat()]), [[], -1, 0, []], "the reply");
      same([await t.members("completed"), await t.members("dead")], [[kept], [dead]], "completed and dead");
      same([await rows(t), await t.members("expiry")], [[kept, dead], []], "job hashes and expiries");
      const bad = (...run: Bytes[]) => t.rejectionOf("TURN", ["w", "1", "0", "n", ...run]);
      same(await bad("1", ""), "ERR EMQ.TURN bad argument keep_n", "an empty count");
      same(await bad("2", "1", "1"), "ERR EMQ.TURN bad argument count", "two of them");
    },
  },
  {
    name: "keep_by_queue",
    contract: "Count and age limits for completed jobs default to the queue's `meta` settings.",
    expectFindings: ["setting-value"],
    async run(t) {
      const complete = async (ids: readonly string[]) => {
        const [first, ...rest] = ids as [string, ...string[]];
        same(await t.jobs.complete(t.queue, first, 1, "1"), "ok", "complete");
        await t.advance(2);
        await t.jobs.turn(t.queue, { ...request, settlements: completions(rest) });
        await t.advance(2);
      };
      await t.command("HSET", t.key("meta"), "keep_n", "3");
      const ids = await activeMany(t, 4);
      await complete(ids);
      same(await t.members("completed"), ids.slice(1), "retained by count");
      await t.command("HDEL", t.key("meta"), "keep_n");
      await t.command("HSET", t.key("meta"), "keep_ms", "5000");
      const more = await activeMany(t, 2);
      await complete(more);
      same(await t.members("expiry"), more, "jobs with an expiry");
      same((await t.members("completed")).length, 5, "retained by age");
      const removed = await t.active();
      await t.jobs.complete(t.queue, removed.id, 1, "", { count: 0, ms: 0 });
      same(await t.exists(t.row(removed.id)), false, "the job hash after a call with a count of 0");
      for (const strange of ["x", "-1", "1.5"]) {
        await t.command("HSET", t.key("meta"), "keep_n", strange, "keep_ms", strange);
        const { id } = await t.active();
        await t.jobs.complete(t.queue, id, 1);
        same(await t.exists(t.row(id)), false, `the job hash when meta has ${strange}`);
      }
    },
  },
  {
    name: "keep_left",
    contract: "Removing or reviving a retained job also removes its expiry entry.",
    async run(t) {
      const ids = await activeMany(t, 3);
      const [done, dead, forced] = ids as [string, string, string];
      await t.jobs.complete(t.queue, done, 1, "", { count: ALL, ms: LEASE_MS });
      for (const id of [dead, forced]) {
        await t.jobs.retry(t.queue, id, 1, { ...failure, keep: { count: ALL, ms: LEASE_MS } });
      }
      same((await t.members("expiry")).sort(), [...ids].sort(), "jobs with an expiry");
      same(await t.jobs.removeJob(t.queue, done), "ok", "remove of a completed job");
      same(await t.jobs.removeJob(t.queue, forced), "ok", "remove of a dead job");
      same(await t.jobs.reprocessJob(t.queue, dead), "ok", "reprocess");
      same(await t.exists(t.key("expiry")), false, "jobs with an expiry afterwards");
      same(await t.field(dead, "finished_at"), null, "the expiry of a revived job");
      same([await t.members("completed"), await rows(t)], [[], [dead]], "remaining entries");
    },
  },
  {
    name: "keep_refused",
    contract:
      "Non-numeric retention arguments are rejected by name; retention does not shift acknowledgement positions.",
    async run(t) {
      const bad = async (...values: Bytes[]) =>
        await t.rejectionOf("TURN", ["w", "1", "0", "t", "1", ...values, ...Array<Bytes>(5 - values.length).fill("0")]);
      const names = ["keep_n", "keep_ms", "dead_n", "dead_ms", "result_ms"];
      for (const [at, name] of names.entries()) {
        same(await bad(...Array<Bytes>(at).fill("1"), "x"), `ERR EMQ.TURN bad argument ${name}`, name);
      }
      same(await t.rejectionOf("TURN", ["w", "1", "0", "t", "2"]), "ERR EMQ.TURN bad argument count", "two of them");
      same(await t.rejectionOf("TURN", ["w", "1", "0", "t", "1", "1"]), "ERR EMQ.TURN bad argument row", "a part");
      const { id } = await t.active();
      const terms = { completed: { count: 1, ms: 0 } };
      const settlements = [
        { op: "c", id: t.id(), token: 1 },
        { op: "c", id, token: 2 },
      ] as const;
      const { exceptions } = await t.jobs.turn(t.queue, { ...request, settlements, terms });
      same([...exceptions.keys()], [0, 1], "positions");
    },
  },
];
