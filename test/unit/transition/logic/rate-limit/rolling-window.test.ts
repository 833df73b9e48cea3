/** A window allows `max` in any `duration`, also across a change of the rate and beside the usage of release 0.13.0. */

import { describe, expect, it } from "vitest";
import type { Rate } from "../../../../../src/core/support/rate.ts";
import { ClaimScene, claimScene, jobsOf } from "../../claim-scene.ts";

const SECOND = { max: 4, duration: 1000 };
const MINUTE = { max: 4, duration: 60_000 };
const HOUR_MS = 3_600_000;

/** Something that has a rate. */
interface Rated {
  readonly q: ClaimScene;
  change(rate: Rate): Promise<unknown>;
  /** Starts up to `count` jobs or calls after `ms`, and returns how many have started. */
  start(ms: number, count?: number): Promise<number>;
  /** Writes a usage as release 0.13.0 does. `at` is relative to the present. */
  writeUsage(at: number, level: number, before?: number): Promise<unknown>;
}

async function ratedClaims(owner: string, first: Rate): Promise<Rated> {
  const q = await claimScene({}, jobsOf("a", 40));
  const change = (rate: Rate) =>
    owner === "lane" ? q.lane("a").rate(rate) : q.queue.setLimits(owner === "queue" ? { rate } : { lanes: { rate } });
  await change(first);
  return {
    q,
    change,
    async start(ms, count = 20) {
      q.clock.shift(ms);
      return (await q.turn(count)).jobs.length;
    },
    writeUsage(at, level, before) {
      const lane = owner === "lane" ? "a" : "";
      const usage = [`a${lane}`, q.clock.now() + at, `l${lane}`, level];
      if (owner !== "lane default")
        return write(q, "rate", before === undefined ? usage : [...usage, `p${lane}`, before]);
      const counting = `${String(first.duration)}${first.algorithm === "sliding" ? "/0" : ""}`;
      return write(q, "g:a:usage", [...usage, "p", before ?? 0, "c", counting]);
    },
  };
}

function ratedCalls(first: Rate): Rated {
  const q = new ClaimScene();
  const call = { permit: "p", queue: "", lane: "", rank: "new", offer: 0, cost: 1, concurrency: 0, lease_ms: 5000 };
  let current = first;
  return {
    q,
    change(rate) {
      current = rate;
      return Promise.resolve();
    },
    async start(ms, count = 20) {
      q.clock.shift(ms);
      const rate = [current.max, Number(current.duration), current.algorithm ?? "window", 0];
      const take = () => q.act<[string]>("PTAKE", { ...call, wait_ms: 0, patience: "bounded", rate });
      let started = 0;
      while (started < count && (await take())[0] === "granted") started += 1;
      return started;
    },
    writeUsage(at, level, before = 0) {
      const of = `:${first.algorithm ?? "window"}:${String(first.duration)}`;
      return write(q, "permits:usage", [`a${of}`, q.clock.now() + at, `l${of}`, level, `p${of}`, before]);
    },
  };
}

function write(q: ClaimScene, key: string, fields: (string | number)[]): Promise<unknown> {
  return q.command("HSET", key, ...fields);
}

describe.each(["queue", "lane", "lane default", "limiter"])("the window of a %s", (owner) => {
  const rated = async (rate: Rate) => (owner === "limiter" ? ratedCalls(rate) : await ratedClaims(owner, rate));

  it.each(["window", "sliding"] as const)("as %s, frees each start a duration later", async (algorithm) => {
    const { start } = await rated({ ...SECOND, algorithm });
    const starts = [await start(0, 1), await start(900), await start(99), await start(1), await start(899)];
    expect([...starts, await start(1)]).toEqual([1, 3, 0, 1, 0, 3]);
  });

  it.each([
    { why: "that are close", count: 1, gap: 62, freed: 0 },
    { why: "a sixteenth of the duration apart", count: 1, gap: 63, freed: 1 },
    { why: "after a sixteenth of max", count: 2, gap: 1, freed: 2 },
  ])("frees $freed units in time for starts $why", async ({ count, gap, freed }) => {
    const { start } = await rated({ max: 32, duration: 1000 });
    await start(0, count);
    await start(gap, 32);
    expect(await start(1000 - gap)).toBe(freed);
  });

  it.each([
    { to: { max: 6, duration: 120_000 }, starts: [2, 0, 1] },
    { to: { max: 4, duration: 30_000 }, starts: [1, 4, 0] },
    { to: { ...MINUTE, algorithm: "sliding" }, starts: [0, 4, 0] },
  ] as const)("carries its starts over to $to", async ({ to, starts }) => {
    const { start, change } = await rated(MINUTE);
    await start(0, 1);
    await start(20_000);
    await change(to);
    expect([await start(10_000), await start(89_999), await start(1)]).toEqual(starts);
  });

  it("keeps a used-up rate for the whole of a much longer duration", async () => {
    const { start, change } = await rated(SECOND);
    await start(0);
    await change(MINUTE);
    expect([await start(0), await start(59_999), await start(1)]).toEqual([0, 0, 4]);
  });

  it("forgets no start when the clock is set back, and delays none that has passed", async () => {
    const { start } = await rated(SECOND);
    await start(0, 1);
    await start(500, 2);
    expect([await start(-100), await start(600), await start(399), await start(1)]).toEqual([1, 1, 0, 3]);
  });

  it("counts a fixed window of release 0.13.0 as if its starts were the latest possible", async () => {
    const { start, writeUsage } = await rated(SECOND);
    await writeUsage(-100, 3);
    expect([await start(0), await start(899), await start(1)]).toEqual([1, 0, 3]);
  });

  it("ends a long fixed window of that release at most an hour late", async () => {
    const { start, writeUsage } = await rated({ max: 4, duration: 24 * HOUR_MS });
    await writeUsage(2 * HOUR_MS, 4);
    expect([await start(0), await start(3 * HOUR_MS - 1), await start(1)]).toEqual([0, 0, 4]);
  });

  it("lets the previous sliding window of that release fade", async () => {
    const { start, writeUsage } = await rated({ max: 16, duration: 1600, algorithm: "sliding" });
    await writeUsage(-400, 2, 16);
    expect([await start(0), await start(300)]).toEqual([2, 3]);
  });

  it("counts what that release has started in its window from when it is seen", async () => {
    const { q, start, writeUsage } = await rated(SECOND);
    await start(0, 1);
    q.clock.shift(900);
    await writeUsage(100, 4);
    expect([await start(0), await start(100), await start(899), await start(1)]).toEqual([0, 1, 0, 3]);
  });
});

it.each(["queue", "lane", "lane default"])("the usage of a %s carries over between algorithms", async (owner) => {
  const { start, change } = await ratedClaims(owner, SECOND);
  await start(0, 3);
  await change({ ...SECOND, algorithm: "bucket", burst: 5 });
  expect(await start(0, 1)).toBe(1);
  await change({ ...MINUTE, algorithm: "bucket", burst: 6 });
  expect(await start(0, 1)).toBe(1);
  await change({ ...MINUTE, max: 7 });
  expect([await start(0), await start(60_000)]).toEqual([2, 7]);
});

it.each([
  ["queue", "TURN"],
  ["lane", "SWEEP"],
  ["lane default", "SWEEP"],
])("a %s in a cooldown of release 0.13.0 has its window extended by a %s", async (owner, command) => {
  const { q, start, writeUsage } = await ratedClaims(owner, SECOND);
  await start(0);
  q.clock.shift(900);
  await writeUsage(101, 4);
  if (command === "TURN") await q.turn(0);
  else await q.act("SWEEP", { max_stalled: 3, limit: 100, dead_n: 100, dead_ms: 0, result_ms: 0 });
  const [key, field] = owner === "lane default" ? ["g:a:usage", "a"] : ["rate", owner === "lane" ? "aa" : "a"];
  expect(Number(await q.command("HGET", key, field)) - q.clock.now()).toBe(1000);
});

it("callers of one limiter with different durations count each other's calls", async () => {
  const { start, change } = ratedCalls({ max: 9, duration: 60_000 });
  await start(0, 2);
  await change({ max: 5, duration: 1000 });
  expect([await start(5000), await start(5000, 1)]).toEqual([5, 1]);
  await change({ max: 9, duration: 60_000 });
  expect([await start(5000), await start(45_000)]).toEqual([1, 2]);
});

it("a prefetched job counts for as long as it may wait for its start, too", async () => {
  const q = await claimScene({ rate: { max: 40, duration: 1000 } }, jobsOf("", 90));
  expect((await q.turn(1, "p", 1, 9, 0, "i", 1, 200)).jobs).toHaveLength(4);
  q.clock.shift(1249);
  expect((await q.turn(40)).jobs).toHaveLength(36);
  q.clock.shift(1);
  expect((await q.turn(40)).jobs).toHaveLength(4);
});

it("a short window spares fewer jobs for prefetch, because they count for many durations", async () => {
  const q = await claimScene({ rate: { max: 100, duration: "25ms" } }, jobsOf("", 20));
  expect((await q.turn(1, "p", 1, 19, 0, "i", 1, 200)).jobs).toHaveLength(5);
});

describe.each<[string, (q: ClaimScene, count: number) => Promise<unknown>]>([
  ["prefetched", (q, count) => q.turn(1, "p", 1, count - 1, 0, "i", 1, 200)],
  ["not prefetched", (q, count) => q.turn(count)],
])("after claims that were %s", (_, claim) => {
  // Half of this rate is one job in 20 ms, and a group of starts closes after 100 ms.
  const open = () => claimScene({ rate: { max: 160, duration: 1600 } }, jobsOf("", 40));
  const prefetch = async (q: ClaimScene) => (await q.turn(1, "p", 1, 20, 0, "i", 1, 200)).jobs.length - 1;

  it("prefetch has the rest of half the rate", async () => {
    const q = await open();
    await claim(q, 6);
    expect(await prefetch(q)).toBe(3);
  });

  it("prefetch goes on when their group closes", async () => {
    const q = await open();
    await claim(q, 6);
    q.clock.shift(100);
    await claim(q, 4);
    expect(await prefetch(q)).toBe(9);
  });
});
