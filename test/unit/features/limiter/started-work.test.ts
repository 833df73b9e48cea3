/** Handlers that need several permits, and permits that end without their call. */

import { describe, expect, it } from "vitest";
import { LimiterCore } from "../../../../src/features/limiter/limiter.ts";
import type { LimiterOptions } from "../../../../src/features/limiter/limiter-options.ts";
import type { Context } from "../../../../src/features/worker/handler/context.ts";
import { setup } from "./limiter-fixture.ts";

describe("a handler that has had a permit", () => {
  it("gets its next one ahead of new jobs, and the wait uses none of its timeout", async () => {
    const { world, names, seen, call, work, add, limiterOf } = setup({ rate: { max: 2, duration: "1s" } });
    const limiter = limiterOf();
    await add("a", 6, 0);
    const twice = async (context: Context) => {
      for (const name of ["first", "second"]) await limiter.run(context, () => call(name));
    };
    work("a", (_, context) => twice(context), { timeout: 100 });
    await world.advance(5500);
    expect([names().length, seen.completed, seen.failures]).toEqual([12, 6, 0]);
  });

  it("still times out if releases have woken it many times", async () => {
    const { world, seen, call, work, queue, limiterOf } = setup({ concurrency: 9, rate: { max: 9, duration: "1s" } });
    const limiter = limiterOf();
    await queue("a").addBulk([0, 1, 2, 3, 4, 5, 6, 7, 8].map((data) => ({ name: "call", data })));
    const handler = async ({ data }: { data: unknown }, context: Context) => {
      await limiter.run(context, () => call("first", 10 * Number(data)));
      if (data === 0) await limiter.run(context, () => call("second", 1000));
    };
    work("a", handler, { timeout: 500 });
    await world.advance(2500);
    expect([seen.completed, seen.failures]).toEqual([8, 1]);
  });

  it("waits in a step without using the step's timeout", async () => {
    const { world, seen, call, work, add, limiterOf } = setup({ rate: { max: 1, duration: "900ms" } });
    const limiter = limiterOf();
    await add("a", 1, 0);
    const handler = async (_job: unknown, context: Context) => {
      await context.step.run("calls", async () => {
        for (const name of "abc") await limiter.run(context, () => call(name));
      });
    };
    work("a", handler, { timeout: 100, stopGrace: 50 });
    await world.advance(2000);
    expect([seen.runs, seen.completed]).toEqual([1, 1]);
  });

  it("repeats its calls at most once if the next permit is far off, and cannot be drained meanwhile", async () => {
    const { world, names, seen, call, work, add, queue, limiterOf } = setup({ rate: { max: 1, duration: "1m" } });
    const limiter = limiterOf();
    await add("a", 1, 0);
    work("a", async (_, context) => {
      for (const name of ["first", "second"]) await limiter.run(context, () => call(name));
    });
    await world.advance(100);
    expect(await queue("a").drain()).toBe(0);
    await world.advance(121_000);
    expect([names(), seen.completed]).toEqual([["first", "first", "second"], 1]);
  });

  it.each<LimiterOptions>([{ concurrency: 2 }, { rate: { max: 30, duration: "1m", algorithm: "bucket", burst: 1 } }])(
    "repeats no call when permits are seconds apart, under %j",
    { tags: "slow" },
    async (limits) => {
      const { world, names, seen, call, work, add, limiterOf } = setup(limits);
      const limiter = limiterOf();
      await add("a", 4, 0);
      work("a", async (_, context) => {
        await limiter.run(context, () => call("first", 3000));
        await world.pause(50);
        await limiter.run(context, () => call("second", 3000));
      });
      await world.advance(30_000);
      expect([names().length, seen.completed]).toEqual([8, 4]);
    },
  );

  it("makes parallel calls one after the other", async () => {
    const { world, names, seen, call, work, add, limiterOf } = setup({ concurrency: 1 });
    const limiter = limiterOf();
    await add("a", 2, 0);
    work("a", (_, context) => Promise.all([1, 2, 3].map((name) => limiter.run(context, () => call(name, 10)))));
    await world.advance(500);
    expect([names(), seen.peak, seen.completed]).toEqual([[1, 2, 3, 1, 2, 3], 1, 2]);
  });

  it("finishes when another job nests two limiters in the opposite order", async () => {
    const { world, seen, call, work, queue, limiterOf } = setup({ concurrency: 1 });
    const limiters = [limiterOf("x"), limiterOf("y")];
    await queue("a").addBulk([0, 1].map((data) => ({ name: "nested", data })));
    work("a", ({ data }, context) =>
      limiters[Number(data)]!.run(context, async () => {
        await world.pause(10);
        await limiters[1 - Number(data)]!.run(context, () => call("inner"));
      }),
    );
    await world.advance(20_000);
    expect([seen.completed, seen.failures]).toEqual([2, 0]);
  });
});

describe("several limits", () => {
  type Both = (context: Context, quota: LimiterCore, provider: LimiterCore, action: () => unknown) => Promise<unknown>;
  it.each<[string, Both]>([
    [
      "runAll",
      (context, quota, provider, action) =>
        LimiterCore.runAll(context, [provider, { limiter: quota, key: "acme" }], action),
    ],
    [
      "nested calls",
      (context, quota, provider, action) =>
        quota.run(context, async () => await provider.run(context, action), { key: "acme" }),
    ],
  ])("charge a quota only for the calls that are made, with %s", { tags: "slow" }, async (_, both) => {
    const { world, calls, call, work, add, limiterOf } = setup({ rate: { max: 2, duration: "1s" } });
    const [quota, provider] = [limiterOf("account", { rate: { max: 8, duration: "1h" } }), limiterOf("provider")];
    await add("a", 12, 0);
    work("a", (_, context) => both(context, quota, provider, () => call("send")));
    await world.advance(8000);
    expect([calls.length, calls.at(-1)?.at]).toEqual([8, 3000]);
    expect(await quota.status({ key: "acme" })).toMatchObject({ remaining: [0], waiting: 4 });
  });

  it("keep the charge of an outer call that has done something", async () => {
    const { world, work, add, limiterOf } = setup({ rate: { max: 5, duration: "1h" } });
    const [outer, inner] = [limiterOf("outer"), limiterOf("inner")];
    await inner.pauseFor("1h");
    await add("a", 1, 0);
    work("a", (_, context) => outer.run(context, () => world.pause(1).then(() => inner.run(context, () => {}))));
    await world.advance(100);
    expect(await outer.status()).toMatchObject({ remaining: [4] });
  });

  it("are rejected unless they are distinct limiters", async () => {
    const limiter = setup({ concurrency: 1 }).limiterOf();
    const context = { signal: new AbortController().signal };
    for (const limits of [
      undefined,
      [],
      [null],
      ["api"],
      [{ key: 1 }],
      [limiter, { limiter }],
      Array(9).fill(limiter),
    ]) {
      await expect(LimiterCore.runAll(context, limits, () => 1)).rejects.toMatchObject({ code: "invalid_option" });
    }
  });
});

describe("cost", () => {
  it("is charged to the rate, and cheap calls do not overtake an expensive one", async () => {
    const { world, calls, call, work, queue, limiterOf } = setup({ rate: { max: 10, duration: "1s" } });
    const limiter = limiterOf();
    await queue("a").addBulk([6, 8, 1, 1, 1].map((data) => ({ name: "call", data })));
    work("a", ({ data }, context) => limiter.run(context, () => call(Number(data)), { cost: Number(data) }));
    await world.advance(2500);
    expect(calls.map(({ name, at }) => [name, Math.floor(at / 1000)])).toEqual([
      [6, 0],
      [8, 1],
      [1, 1],
      [1, 1],
      [1, 2],
    ]);
  });

  it.each([-1, 1.5, 11, "2"])("cannot be %j under a limit of 10", async (cost) => {
    const limiter = setup({ rate: { max: 10, duration: "1s" } }).limiterOf();
    const context = { signal: new AbortController().signal };
    await expect(limiter.run(context, () => 1, { cost })).rejects.toMatchObject({ code: "invalid_option" });
  });
});

it("pauses one key in every queue, and never shortens a pause", async () => {
  const { world, calls, start, add, limiterOf } = setup({ concurrency: 5 });
  const limiter = limiterOf();
  await limiter.pauseFor("30s", { key: "acme" });
  await limiter.pauseFor("1s", { key: "acme" });
  await Promise.all([
    add("a", 1, 0, { lane: "acme" }),
    add("b", 2, 0, { lane: "acme" }),
    add("a", 1, 0, { lane: "other" }),
  ]);
  start("a");
  start("b");
  await world.advance(10_000);
  const { queues, ...status } = await limiter.status({ key: "acme" });
  expect(status).toEqual({ held: 0, holders: [], waiting: 3, pausedMs: 20_000, remaining: [] });
  expect(Object.fromEntries(queues.map(({ name, waiting }) => [name, waiting]))).toEqual({ a: 1, b: 2 });
  await world.advance(21_000);
  expect(calls.map(({ name, at }) => `${name} ${at}`)).toEqual(["other 0", "acme 30000", "acme 30000", "acme 30000"]);
  await expect(limiter.pauseFor("soon" as never)).rejects.toMatchObject({ code: "invalid_option" });
});

it("resumes one key, and its waiting jobs start within a second and within its limits", async () => {
  const { world, calls, start, add, limiterOf } = setup({ concurrency: 1 });
  const limiter = limiterOf();
  await Promise.all(["acme", "other"].map((key) => limiter.pauseFor("300d", { key })));
  await Promise.all([add("a", 2, 5000, { lane: "acme" }), add("a", 1, 0, { lane: "other" })]);
  start("a");
  await world.advance(10_500);
  await limiter.resume({ key: "acme" });
  await world.advance(60_000);
  expect(calls.map(({ name, at }) => `${name} ${at}`)).toEqual(["acme 11000", "acme 16000"]);
  await limiter.pauseFor(undefined, { key: "acme" });
  expect(await limiter.status({ key: "acme" })).toMatchObject({ pausedMs: 30_000 });
});
