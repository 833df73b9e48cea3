/** TTL scenarios: a job that does not start in time becomes dead; a started job never expires. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

/** A TTL that expires during {@link outlive}, and one that does not. */
const SHORT_MS = 20;
const LONG_MS = 3_600_000;

const ALL = Number.MAX_SAFE_INTEGER;
const keep = { count: ALL, ms: 0 };

const outlive = async (t: Trial) => await t.advance(SHORT_MS * 2);

/** Enqueues one job with a time to live. */
async function admitted(t: Trial, row: { lane?: string; dueInMs?: number; expireInMs?: number } = {}): Promise<string> {
  const id = t.id();
  same(
    await t.jobs.admit(t.queue, [{ id, payload: "p", expireInMs: SHORT_MS, ...row }]),
    [{ outcome: "added" }],
    "add",
  );
  return id;
}

/** Checks an expired job's state, error, expiry field and set membership. */
async function expectExpired(t: Trial, id: string, name: string): Promise<void> {
  const { state, last_error, expires, finished_at } = await t.fields(id);
  same(
    [state, last_error, expires, finished_at !== undefined],
    ["dead", "expired", undefined, true],
    `the job hash ${name}`,
  );
  same((await t.members("dead")).includes(id), true, `whether it is in the dead set ${name}`);
  same(await t.jobs.getState(t.queue, id), "dead", `its state ${name}`);
}

const turn = async (t: Trial, want = 10) =>
  (await t.jobs.turn(t.queue, { worker: "w", leaseMs: LEASE_MS, want })).jobs.map(({ id }) => id);

/** Every operation that claims from the default pending set, and those that claim from lanes. */
const FLAT: Readonly<Record<string, (t: Trial) => Promise<string[]>>> = {
  TURN: async (t) => await turn(t),
  CLAIM: async (t) => [(await t.jobs.claim(t.queue, LEASE_MS))?.id ?? ""].filter((id) => id !== ""),
  BCLAIM: async (t) => (await t.jobs.claimBatch(t.queue, 10, LEASE_MS)).map(({ id }) => id),
};
const first = (reply: unknown): string[] => {
  const [id] = reply as readonly unknown[];
  return typeof id === "string" ? [id] : [];
};
const many = (reply: unknown): string[] => (reply as readonly (readonly unknown[])[]).map(([id]) => String(id));
const LANE: Readonly<Record<string, (t: Trial) => Promise<string[]>>> = {
  TURN: async (t) => await turn(t),
  GCLAIM: async (t) => first(await t.act("GCLAIM", [String(LEASE_MS)])),
  GBCLAIM: async (t) => many(await t.act("GBCLAIM", [String(LEASE_MS), "10"])),
  GWCLAIM: async (t) => many(await t.act("GWCLAIM", [String(LEASE_MS)])),
};

export const ttlScenarios: readonly ScenarioDraft[] = [
  {
    name: "ttl_claim",
    contract: "A laneless job past its TTL is never claimed; it is marked dead as expired and counted.",
    async run(t) {
      let failed = 0;
      for (const [name, claim] of Object.entries(FLAT)) {
        const late = await admitted(t);
        const early = await admitted(t, { expireInMs: LONG_MS });
        await outlive(t);
        same(await claim(t), [early], `jobs claimed by ${name}`);
        await expectExpired(t, late, `after ${name}`);
        failed += 1;
        same((await t.jobs.getMetrics(t.queue, "failed")).count, failed, "deaths");
        same(await t.field(early, "expires"), null, `the TTL marker of a job claimed by ${name}`);
        await t.jobs.complete(t.queue, early, 1);
      }
    },
  },
  {
    name: "ttl_claim_lane",
    contract: "A lane job past its TTL is never claimed, and its lane leaves the ring once empty.",
    async run(t) {
      for (const [name, claim] of Object.entries(LANE)) {
        const late = await admitted(t, { lane: "lane-a" });
        await outlive(t);
        same(await claim(t), [], `jobs claimed by ${name}`);
        await expectExpired(t, late, `after ${name}`);
        same([await t.list("ring"), await t.exists(t.key("gactive"))], [[], false], `ring and counter after ${name}`);
      }
    },
  },
  {
    name: "ttl_silence",
    contract: "A sweep with retention arguments expires jobs past their TTL in any waiting state, up to its limit.",
    async run(t) {
      const flat = await admitted(t);
      const inLane = await admitted(t, { lane: "lane-a" });
      const later = await admitted(t, { dueInMs: LEASE_MS, expireInMs: LONG_MS });
      const long = await admitted(t, { expireInMs: LONG_MS });
      await outlive(t);
      same(await t.jobs.sweep(t.queue), { recovered: [], dead: [] }, "a sweep without retention arguments");
      same((await t.jobs.sweep(t.queue, { limit: 0, keep })).overdue, [], "a sweep without a limit");
      same((await t.jobs.sweep(t.queue, { limit: 1, keep })).overdue, [flat], "the first sweep");
      same((await t.jobs.sweep(t.queue, { limit: 100, keep })).overdue, [inLane], "the second sweep");
      same((await t.jobs.sweep(t.queue, { limit: 100, keep })).overdue, [], "the third sweep");
      for (const id of [flat, inLane]) await expectExpired(t, id, "after the sweeps");
      same(
        [await t.members("pending"), await t.members("schedule"), await t.list("ring")],
        [[long], [later], []],
        "remaining jobs",
      );
      same((await t.members("ttl")).sort(), [later, long].sort(), "jobs that can still expire");
    },
  },
  {
    name: "ttl_due",
    contract: "A delayed job's TTL starts at its due time and moves with it.",
    async run(t) {
      const before = await t.port.serverNow();
      const id = await admitted(t, { dueInMs: LONG_MS, expireInMs: SHORT_MS });
      const due = (await t.score("schedule", id)) ?? 0;
      same(
        [await t.field(id, "expires"), await t.score("ttl", id)],
        [String(due + SHORT_MS), due + SHORT_MS],
        "its expiry",
      );
      same(due >= before + LONG_MS, true, "whether it is due later");
      same(await t.jobs.changeDelay(t.queue, id, LONG_MS * 2), "ok", "another due time");
      const moved = ((await t.score("schedule", id)) ?? 0) + SHORT_MS;
      same([await t.field(id, "expires"), await t.score("ttl", id)], [String(moved), moved], "its expiry afterwards");
      same(await t.jobs.changeDelay(t.queue, id, 0), "ok", "due at once");
      await outlive(t);
      same((await t.jobs.sweep(t.queue, { keep })).overdue, [id], "the sweep");
      await expectExpired(t, id, "of a scheduled job");
    },
  },
  {
    name: "ttl_begun",
    contract: "A job claimed in time never expires, even if it is requeued or stalls.",
    async run(t) {
      const back = await admitted(t, { expireInMs: LONG_MS });
      same(await turn(t), [back], "claimed");
      same(await t.jobs.giveBack(t.queue, back, 1), "ok", "requeued");
      const failed = await admitted(t, { expireInMs: LONG_MS });
      same(await turn(t), [back, failed].sort(), "claimed");
      await t.jobs.retry(t.queue, failed, 1, { delayMs: 1, maxAttempts: 3, error: "boom" });
      same(await t.exists(t.key("ttl")), false, "jobs that can still expire");
      same([await t.field(back, "expires"), await t.field(failed, "expires")], [null, null], "their TTL markers");
    },
  },
  {
    name: "ttl_left",
    contract: "Removing a waiting job removes its TTL entry, and the job hash overrides a stale entry.",
    async run(t) {
      const [removed, cancelled, cleaned, drained, inLane] = [
        await admitted(t),
        await admitted(t),
        await admitted(t),
        await admitted(t),
        await admitted(t, { lane: "lane-a" }),
      ];
      await t.jobs.removeJob(t.queue, removed);
      await t.jobs.cancel(t.queue, cancelled, "enough");
      await t.jobs.clean(t.queue, "pending", [cleaned]);
      same((await t.members("ttl")).sort(), [drained, inLane].sort(), "remaining entries");
      same(await t.jobs.drain(t.queue, { lanes: true }), 2, "drained");
      same(await t.exists(t.key("ttl")), false, "remaining entries after a drain");
      const [unmarked, longer] = t.ids(2);
      await t.jobs.admit(t.queue, [
        { id: unmarked, payload: "p" },
        { id: longer, payload: "p", expireInMs: LONG_MS },
      ]);
      await t.command("ZADD", t.key("ttl"), "1", unmarked, "1", longer, "1", t.id());
      same((await t.jobs.sweep(t.queue, { keep })).overdue, [], "a sweep over stale entries");
      same(await t.members("ttl"), [longer], "the entry that matches its job hash");
      same(await t.score("ttl", longer), Number(await t.field(longer, "expires")), "its timestamp");
      same((await turn(t)).sort(), [unmarked, longer].sort(), "claimed");
    },
  },
  {
    name: "ttl_terms",
    contract: "The next sweep applies its count and age limits to jobs that a claim expired.",
    async run(t) {
      const claimLate = async (): Promise<string> => {
        const id = await admitted(t);
        await outlive(t);
        same(await turn(t), [], "claimed");
        same(await t.members("ttl"), [id], "jobs awaiting retention");
        return id;
      };
      const aged = await claimLate();
      await t.jobs.sweep(t.queue, { keep: { count: 1, ms: LONG_MS } });
      same([await t.members("expiry"), await t.exists(t.key("ttl"))], [[aged], false], "jobs with an expiry");
      const gone = await claimLate();
      await t.jobs.sweep(t.queue, { keep: { count: 0, ms: 0 } });
      same([await t.exists(t.row(gone)), await t.members("dead")], [false, [aged]], "retention of the second job");
      const newest = await claimLate();
      await t.jobs.sweep(t.queue, { keep: { count: 1, ms: 0 } });
      same(await t.members("dead"), [newest], "jobs retained by count");
    },
  },
  {
    name: "ttl_names",
    contract: "An expired job releases its names, notifies result waiters and can be revived.",
    async run(t) {
      const dedup = { name: "d1" };
      const one = t.id();
      await t.jobs.admit(t.queue, [{ id: one, payload: "p", dedup, expireInMs: SHORT_MS }]);
      await t.act("RESULT", [one, "60000"], {});
      await outlive(t);
      same((await t.jobs.sweep(t.queue, { keep })).overdue, [one], "the sweep");
      same(await t.exists(t.key("de:d1")), false, "its deduplication ID");
      same(await t.jobs.outcome(t.queue, one), { kind: "dead", error: "expired" }, "its outcome");
      same(await t.jobs.reprocessJob(t.queue, one), "ok", "revive");
      await outlive(t);
      same(await turn(t), [one], "claimed afterwards");
    },
  },
  {
    name: "ttl_names_handed",
    contract: "A sweep that ends a job and expires its successor releases their shared name.",
    async run(t) {
      const dedup = { name: "d1", mode: "follow" } as const;
      const [leader, follower] = t.ids(2);
      await t.jobs.admit(t.queue, [{ id: leader, payload: "p", dedup }]);
      same((await t.claimed(SHORT_MS)).id, leader, "claimed");
      await t.jobs.admit(t.queue, [{ id: follower, payload: "p", dedup, expireInMs: SHORT_MS }]);
      same(await t.field(leader, "next"), follower, "the successor");
      await outlive(t);
      const swept = await t.jobs.sweep(t.queue, { maxStalled: 1, limit: 100, keep });
      same([swept.dead, swept.overdue], [[leader], [follower]], "the sweep");
      await expectExpired(t, follower, "after the sweep");
      same([await t.exists(t.key("de:d1")), await t.members("schedule")], [false, []], "name and schedule");
    },
  },
  {
    name: "ttl_replaced",
    contract: "Replacing a job also replaces or clears its TTL.",
    async run(t) {
      const dedup = { name: "d1", mode: "replace" } as const;
      const one = t.id();
      await t.jobs.admit(t.queue, [{ id: one, payload: "p", dedup, expireInMs: SHORT_MS }]);
      await t.jobs.admit(t.queue, [{ id: t.id(), payload: "q", dedup, expireInMs: LONG_MS }]);
      same(await t.score("ttl", one), Number(await t.field(one, "expires")), "the second expiry");
      await t.jobs.admit(t.queue, [{ id: t.id(), payload: "r", dedup }]);
      same([await t.exists(t.key("ttl")), await t.field(one, "expires")], [false, null], "no expiry");
      await outlive(t);
      same(await turn(t), [one], "claimed");
    },
  },
  {
    name: "ttl_refused",
    contract: "A zero or excessive time to live is rejected by name, and the shape allows only one.",
    async run(t) {
      for (const bad of ["0", "-1", "x", "1.5", "9007199254740992"]) {
        same(await t.rejectionOf("ADMIT", ["x", "1", t.id(), "p", bad]), "ERR EMQ.ADMIT bad argument expire_ms", bad);
      }
      for (const shape of ["xp", "xx"]) {
        const row = [shape, "1", t.id(), "p", "1", "1"];
        same(await t.rejectionOf("ADMIT", row), "ERR EMQ.ADMIT bad argument shape", shape);
      }
    },
  },
];
