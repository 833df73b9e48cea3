/** What claims take from the rate limits of queues, lanes and job names, and when those open again. */

import { describe, expect, it } from "vitest";
import type { LimitsChange } from "../../../../../src/features/rate-limit/limits.ts";
import { claimScene, jobsOf } from "../../claim-scene.ts";

type Rate = NonNullable<LimitsChange["rate"]>;

const WINDOW = { max: 4, duration: 1000 };
const SLIDING = { ...WINDOW, algorithm: "sliding" } as const;
const BUCKET = { max: 3, duration: 1000, algorithm: "bucket", burst: 5 } as const;
const ONE = { max: 1, duration: 1000 };

describe.each(["queue", "lane", "lane default"])("the rate of a %s", (owner) => {
  async function rated(rate: Rate, labels = "") {
    const q = await claimScene({}, labels);
    if (owner === "lane") await q.lane("a").rate(rate);
    else await q.queue.setLimits(owner === "queue" ? { rate } : { lanes: { rate } });
    return q;
  }

  it.each([
    { rate: WINDOW, gaps: [0, 999, 1, 1500], starts: [4, 0, 4, 4], waits: [1000, 1, 1000, 1000] },
    { rate: SLIDING, gaps: [0, 1400, 200, 1400], starts: [4, 4, 0, 4], waits: [1000, 1000, 800, 1000] },
    { rate: BUCKET, gaps: [0, 700, 1000, 9000], starts: [5, 2, 3, 5], waits: [334, 300, 300, 334] },
  ])("$rate starts $starts jobs after gaps of $gaps ms", async ({ rate, gaps, starts, waits }) => {
    const q = await rated(rate, jobsOf("a", 16));
    for (const [at, gap] of gaps.entries()) {
      q.clock.shift(gap);
      const { jobs, dueMs } = await q.turn(20);
      expect([jobs.length, dueMs]).toEqual([starts[at], waits[at]]);
    }
  });

  it.each([
    [WINDOW, 1000],
    [SLIDING, 1000],
    [BUCKET, 667],
  ])("%j holds a costly job and those behind it for %i ms", async (rate, dueMs) => {
    const q = await rated(rate);
    await q.add("a1", { cost: 3 });
    await q.add("a2", { cost: 4 });
    await q.add("a3");
    expect(await q.turn(5)).toMatchObject({ claimed: "a1", dueMs });
    q.clock.shift(dueMs);
    expect(await q.claim()).toBe("a2");
  });

  it.each([
    [WINDOW, 1000],
    [BUCKET, 334],
  ])("%j charges no more than its capacity for one job", async (rate, dueMs) => {
    const q = await rated(rate);
    await q.add("a1", { cost: 50 });
    await q.add("a2");
    expect(await q.turn(5)).toMatchObject({ claimed: "a1", dueMs });
  });

  it("charges a retry, but no job that has expired", async () => {
    const q = await rated({ max: 2, duration: 1000 });
    await q.add("a1", { ttl: 10 });
    await q.add("a2");
    q.clock.shift(10);
    await q.end(await q.claim(), "fail", 5, 3, "no");
    q.clock.shift(5);
    expect(await q.claim()).toBe("a2");
    await q.add("a3");
    expect(await q.claim()).toBe("");
  });

  it("lets a workflow resume while it is used up, but not retry", async () => {
    const q = await rated(ONE, "a1 a2");
    await q.sleep(await q.claim(), 100);
    q.clock.shift(100);
    expect(await q.wakes(() => q.act("PROMOTE", { batch: 10 }))).toBe(true);
    expect(await q.turn(5)).toMatchObject({ claimed: "a1", dueMs: 900 });
    expect(await q.lane("a").status()).toMatchObject({ active: 1, depth: 1 });
    await q.end("a1", "fail", 5, 3, "no");
    q.clock.shift(5);
    expect(await q.claim()).toBe("");
  });

  it.each([WINDOW, SLIDING, BUCKET])("%j opens again after the clock is set back", async (rate) => {
    const q = await rated(rate, jobsOf("a", 7));
    await q.claim();
    q.clock.shift(-3_600_000);
    await q.act("SWEEP", { max_stalled: 3, limit: 100, dead_n: 100, dead_ms: 0, result_ms: 0 });
    await q.claim(1);
    q.clock.shift(1000);
    expect(await q.claim(1)).toBe(rate === BUCKET ? "a6" : "a5");
  });
});

it("a job that is too costly for its lane stops only that lane, and is not charged to the queue", async () => {
  const q = await claimScene({ rate: { max: 5, duration: 9000 }, lanes: { rate: WINDOW } });
  await q.add("a1 a2", { cost: 3 });
  await q.add("b1 b2 b3");
  expect(await q.claim()).toBe("a1 b1 b2");
});

it("a job's cost is capped separately for its lane and its queue", async () => {
  const q = await claimScene({ rate: { max: 9, duration: 1000 }, lanes: { rate: WINDOW } });
  await q.add("a1", { cost: 7 });
  await q.add("1 2 3");
  expect(await q.claim()).toBe("a1 1 2");
});

it("a job that is too costly for the queue keeps its lane's turn", async () => {
  const q = await claimScene({ rate: WINDOW });
  await q.add("a1 b1", { cost: 3 });
  await q.add("c1");
  expect([await q.claim(), await q.ring()]).toEqual(["a1", "b c"]);
});

it.each([
  [WINDOW, 0],
  [{ ...WINDOW, max: 6 }, 2],
  [{ ...WINDOW, duration: 3000 }, 0],
  [{ max: 6, duration: 3000 }, 2],
  [{ ...WINDOW, algorithm: "bucket", burst: 5 }, 1],
  [null, 7],
] as const)("a used-up lane that backs off and gets the rate %j starts %i jobs", async (rate, count) => {
  const q = await claimScene({}, jobsOf("a", 10));
  await q.lane("a").rate(WINDOW);
  await q.claim();
  await q.end("a1", "backOffLane", 5000);
  expect(await q.wakes(() => q.lane("a").rate(rate))).toBe(rate !== WINDOW);
  expect((await q.turn(20)).jobs).toHaveLength(count);
  expect((await q.lane("a").status()).heldBy === "backoff").toBe(rate === WINDOW);
});

it("only the earliest cooldown wakes a worker to keep its timer", async () => {
  const q = await claimScene({ lanes: { rate: ONE } }, "a1 a2");
  expect(await q.wakes(() => q.claim())).toBe(true);
  q.clock.shift(10);
  await q.add("b1 b2");
  expect(await q.wakes(() => q.claim())).toBe(false);
});

describe("three workflows that resume under a used-up rate", () => {
  async function resumed() {
    const q = await claimScene({ rate: WINDOW }, jobsOf("a", 5));
    await q.claim();
    for (const job of ["a1", "a2", "a3"]) await q.sleep(job, 100);
    q.clock.shift(100);
    return q;
  }

  it.each([
    [{ concurrency: 3 }, null, "a1 a2"],
    [{ concurrency: 1 }, null, ""],
    [{ lanes: { concurrency: 2 } }, null, "a1"],
    [{ lanes: { concurrency: 2 } }, 3, "a1 a2"],
    [{ lanes: { concurrency: 2 } }, false, "a1 a2 a3"],
    [{}, 2, "a1"],
  ] as const)("keep to %j and a lane limit of %s beside an active job", async (limits, own, claimed) => {
    const q = await resumed();
    await q.queue.setLimits(limits);
    await q.lane("a").limit(own);
    expect(await q.claim()).toBe(claimed);
  });

  it("take only free slots, and wake a worker for the rest", async () => {
    const q = await resumed();
    expect([await q.claim(1), await q.wakes(() => q.claim(1)), await q.claim()]).toEqual(["a1", true, "a3"]);
  });

  it.each(["queue", "lane"])("wait while their %s is paused", async (scope) => {
    const q = await resumed();
    const paused = scope === "queue" ? q.queue : q.lane("a");
    await paused.pause();
    expect(await q.claim()).toBe("");
    await paused.resume();
    expect(await q.claim()).toBe("a1 a2 a3");
  });

  it.each(["backOffQueue", "backOffLane"] as const)("wait for the end of a %s", async (ending) => {
    const q = await resumed();
    await q.end("a4", ending, 250);
    expect(await q.turn(9)).toMatchObject({ claimed: "", dueMs: 250 });
    q.clock.shift(250);
    expect(await q.claim()).toBe("a1 a2 a3");
  });

  it("do not pass the started job of an ordered lane", async () => {
    const q = await resumed();
    await q.lane("a").ordered(true);
    await q.end("a4", "requeue");
    expect(await q.claim()).toBe("");
  });
});

describe("a limit by job name", () => {
  it("covers jobs without a name as `default`, by priority", async () => {
    const q = await claimScene({ names: { default: ONE } }, "1");
    await q.add("2", { priority: 7 });
    expect([await q.claim(), await q.claim()]).toEqual(["", "1"]);
    await q.add("3", { priority: 2 });
    await q.claim();
    q.clock.shift(1000);
    expect(await q.claim()).toBe("3");
  });

  it("is shared by the jobs with a lane and those without", async () => {
    const q = await claimScene({ names: { default: ONE } }, "1 a1 a2");
    expect([await q.claim(), await q.claim()]).toEqual(["a1", ""]);
  });

  it.each(["rate", "limit"] as const)(
    "stays when the name's %s and the settings of others are removed",
    async (removed) => {
      const q = await claimScene({ names: { mail: ONE, text: ONE } });
      await q.lane("@mail").limit(1);
      for (const lane of ["@mail", "@mail", "@text", "@other", "a"]) await q.lane(lane)[removed](null);
      await q.add("1 2", { name: "mail" });
      expect((await q.claim()) + (await q.claim())).toBe("1");
    },
  );

  it("covers a name that is only paused, until it is resumed", async () => {
    const q = await claimScene();
    await q.lane("@mail").pause();
    await q.add("1", { name: "mail" });
    await q.add("2");
    expect(await q.claim()).toBe("2");
    await q.lane("@mail").resume();
    await q.add("3", { name: "mail" });
    expect((await q.turn(5)).jobs.map(({ lane }) => lane)).toEqual(["@mail", ""]);
  });
});

it.each([
  [["default"], "1"],
  [["mail"], "1 2 3"],
  [null, "1"],
])("a worker for the names %j is charged only for jobs that it can run", async (names, claimed) => {
  const q = await claimScene({ rate: ONE }, "1 2 3");
  await q.register("w", names);
  expect(await q.claimSingly()).toBe(claimed);
});

it.each([
  [false, ""],
  [true, "1"],
])(
  "a workflow that resumes for a step's retry pays for it unless it is cancelled (%s)",
  async (isCancelled, claimed) => {
    const q = await claimScene({ rate: ONE }, "1");
    await q.act("SCHARGE", { ...q.leased(await q.claim()) });
    await q.sleep("1", 100);
    if (isCancelled) await q.queue.cancel(q.id("1"));
    q.clock.shift(100);
    expect(await q.claim()).toBe(claimed);
  },
);

it("a resumed workflow waits for the back-off of a queue that has only a lane rate", async () => {
  const q = await claimScene({ lanes: { rate: ONE } }, "a1 a2 1");
  await q.claim();
  await q.sleep("a1", 100);
  await q.end("1", "backOffQueue", 400);
  q.clock.shift(100);
  expect(await q.turn(5)).toMatchObject({ claimed: "", dueMs: 300 });
});

it("a resumed workflow passes the used-up rate of its ordered lane, even after a sweep", async () => {
  const q = await claimScene({ lanes: { rate: ONE, ordered: true } }, "a1 a2");
  await q.sleep(await q.claim(), 100);
  q.clock.shift(100);
  await q.turn(0);
  await q.act("SWEEP", {
    max_stalled: 3,
    limit: 100,
    dead_n: 100,
    dead_ms: 0,
    result_ms: 0,
    horizon_ms: 0,
    report: "upkeep",
  });
  expect(await q.claim()).toBe("a1");
});

it.each([
  ["backOffLane", -50],
  ["backOffQueue", 50],
] as const)("a sweep ends no %s after the clock moves by %i ms", async (ending, ms) => {
  const q = await claimScene({ rate: WINDOW, lanes: { rate: WINDOW } }, "a1 a2");
  await q.end(await q.claim(1), ending, 5000);
  q.clock.shift(ms);
  await q.act("SWEEP", { max_stalled: 3, limit: 100, dead_n: 100, dead_ms: 0, result_ms: 0 });
  expect(await q.claim()).toBe("");
});
