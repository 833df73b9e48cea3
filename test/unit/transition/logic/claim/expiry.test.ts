/** What claims and sweeps do with a job's TTL, and what an expired job leaves behind. */

import { describe, expect, it } from "vitest";
import { type ClaimScene, claimScene } from "../../claim-scene.ts";
import { BASE } from "../../raw-queue.ts";

/** Sweeps, and returns the label and reason of each reported death. */
async function sweep(q: ClaimScene, deadCount = 100): Promise<string[]> {
  const reply = await q.act<string[][][]>("SWEEP", {
    max_stalled: 3,
    limit: 100,
    dead_n: deadCount,
    dead_ms: 0,
    result_ms: 0,
    horizon_ms: 0,
    report: "upkeep",
    watch: "deadlines",
    describe: "deaths",
  });
  return reply[13].map(([id, reason]) => `${q.labels([id])} ${reason}`);
}

describe.each(["claim", "sweep"])("a job that a %s expires", (finder) => {
  async function expire(q: ClaimScene, deadCount?: number) {
    q.clock.shift(300);
    if (finder === "claim") expect(await q.claim()).toBe("");
    return await sweep(q, deadCount);
  }

  it("is reported once, and frees its lane's room and its deduplication ID", async () => {
    const q = await claimScene({ maxWaiting: 1, lanes: { maxWaiting: 1 } });
    await q.add("a1", { ttl: 300, dedup: "x" });
    expect([await expire(q), await sweep(q), await q.ring()]).toEqual([["a1 expired"], [], ""]);
    expect([await q.add("a2", { dedup: "x" }), await q.claim()]).toEqual(["", "a2"]);
  });

  it.each([
    ['{"removeOnFail":true}', 100, false],
    ['{"removeOnFail":false}', 0, true],
    ["", 0, false],
    ["", 100, true],
  ])("with the options '%s', where %i dead jobs are kept, stays with its alias: %s", async (opts, deadCount, stays) => {
    const q = await claimScene();
    await q.add("1", { ttl: 300, opts, alias: "x" });
    await expire(q, deadCount);
    expect([(await q.job("1"))?.state, await q.add("2", { alias: "x" })]).toEqual(
      stays ? ["dead", "2"] : [undefined, ""],
    );
  });

  it("is kept for its own age", async () => {
    const q = await claimScene();
    await q.add("1", { ttl: 300, opts: '{"removeOnFail":{"age":900}}' });
    await expire(q);
    for (const [ms, state] of [
      [899, "dead"],
      [2, undefined],
    ] as const) {
      q.clock.shift(ms);
      await sweep(q);
      expect((await q.job("1"))?.state).toBe(state);
    }
  });

  it("evicts older dead jobs by its own count", async () => {
    const q = await claimScene();
    for (const job of "12") {
      await q.add(job, { ttl: 300, opts: '{"removeOnFail":1}' });
      await expire(q);
    }
    expect([await q.job("1"), await q.state("2")]).toEqual([undefined, "dead"]);
  });

  it("runs when it is retried", async () => {
    const q = await claimScene();
    await q.add("1", { ttl: 300 });
    await expire(q);
    await q.queue.retry(q.id("1"));
    await q.add("2", { ttl: 300 });
    expect(await q.claim()).toBe("1 2");
  });
});

it("a delayed job that expires while it holds an ordered lane opens the lane", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await q.add("a1", { delay: 200, ttl: 300 });
  await q.add("a2");
  await q.claim();
  q.clock.shift(500);
  expect([await sweep(q), await q.claim()]).toEqual([["a1 expired"], "a2"]);
});

it("a delayed job that expires frees room under its lane's cap, but no slot", async () => {
  const q = await claimScene({ lanes: { maxWaiting: 5 } }, "a1");
  await q.claim();
  await q.add("a2", { delay: 200, ttl: 300 });
  await q.add("a3", { delay: 9000 });
  q.clock.shift(500);
  await sweep(q);
  expect(await q.lane("a").status()).toMatchObject({ active: 1, backlog: 1 });
});

it("a claim ends and reports each job's own TTL, which only its token restores", async () => {
  const q = await claimScene({}, "a1 1");
  await q.add("2", { ttl: 300 });
  await q.add("3", { ttl: 700 });
  q.clock.shift(299);
  const now = q.clock.now();
  const { deadlines = [] } = await q.turn(9, "q", 1, 0, 0);
  expect([...deadlines]).toEqual([
    [q.id("2"), { at: now + 1, leftMs: 1 }],
    [q.id("3"), { at: now + 401, leftMs: 401 }],
  ]);
  await q.turn(0, "x", 2, q.id("2"), 7, now + 1, ...q.lease("3"), now + 401);
  await q.end("2 3", "requeue");
  await q.turn(0, "x", 1, ...q.lease("2"), now + 1);
  q.clock.shift(401);
  expect([await q.claim(), await q.state("3")]).toEqual(["2", "dead"]);
});

/** Adds the parent `1` and its child `a1`, each with a TTL. */
async function flow(parentTtl: number, childTtl: number, policy: string) {
  const q = await claimScene();
  const [parent, child] = [q.id("1"), q.id("a1")];
  const keys = [`job:${parent}`, "pending", "", `job:${child}`].map((key) => BASE + key);
  await q.engine.act(
    "FLOW",
    keys,
    ["x", parent, "{}", parentTtl, 1, policy, "gx", child, "{}", "a", childTtl].map(String),
  );
  q.clock.shift(300);
  return q;
}

it.each([
  [300, 900, "fp", ["1 expired"]],
  [900, 300, "fp", ["a1 expired", "1 child"]],
  [300, 200, "fp", ["a1 expired", "1 child"]],
  [900, 300, "id", ["a1 expired"]],
  [300, 200, "id", ["a1 expired", "1 expired"]],
])(
  "after 300 ms, a parent's TTL of %i and a child's of %i with the policy %s report %j",
  async (parentTtl, childTtl, policy, deaths) => {
    const q = await flow(parentTtl, childTtl, policy);
    expect([...(await sweep(q)), ...(await sweep(q))]).toEqual(deaths);
    expect(await q.queue.getJobCounts()).toMatchObject({ awaiting_children: 0, dead: deaths.length });
  },
);
