/** The bounds of a limiter's options and arguments, and its warnings about them. */

import { describe, expect, it } from "vitest";
import { LimiterCore } from "../../../../src/features/limiter/limiter.ts";
import type { LimiterOptions } from "../../../../src/features/limiter/limiter-options.ts";
import { setup } from "./limiter-fixture.ts";

const context = { signal: new AbortController().signal };
const ONE = { concurrency: 1 };
const made = () => "made";
const windows = (count: number) => Array.from({ length: count }, (_, at) => ({ max: 5, duration: 1000 * (at + 1) }));

describe("a limiter", () => {
  it.each<[string, LimiterOptions]>([
    ["x".repeat(256), { concurrency: 100_000, maxWait: "1m", lease: 100 }],
    ["api", { rate: windows(8) }],
    ["api", { rate: [...windows(1), { max: 5, duration: 1000, algorithm: "bucket" }] }],
  ])("works at the bounds of its name and options (%#)", async (name, options) => {
    expect(await setup(options).limiterOf(name).run(context, made)).toBe("made");
  });

  it.each([
    ["a name of 257 characters", "x".repeat(257), ONE, "invalid_name"],
    ["a list as its name", ["api"], ONE, "invalid_name"],
    ["too high a concurrency", "api", { concurrency: 100_001 }, "invalid_option"],
    ["a lease below 100 ms", "api", { ...ONE, lease: 99 }, "invalid_option"],
    ["nine rate limits", "api", { rate: windows(9) }, "invalid_rate"],
  ])("rejects %s", (_, name, options, code) => {
    expect(() => setup(options).limiterOf(name as string)).toThrow(expect.objectContaining({ code }));
  });

  it("says where max and duration belong", () => {
    expect(() => setup({ max: 5 } as never).limiterOf()).toThrow("write rate: { max, duration }");
  });

  it.each([
    { second: "the same rates in another order", rate: windows(2).reverse(), warnings: 0 },
    { second: "fewer rates", rate: windows(1), warnings: 1 },
    { second: "another maximum", rate: [...windows(1), { max: 6, duration: 2000 }], warnings: 1 },
    { second: "another duration", rate: [...windows(1), { max: 5, duration: 3000 }], warnings: 1 },
  ])("logs $warnings conflicts if another of its name has $second", ({ rate, warnings }) => {
    const { world, limiterOf } = setup({ rate: windows(2) });
    limiterOf();
    limiterOf("unrelated", ONE);
    limiterOf("api", { rate });
    expect(world.ports.logger.messages("warn")).toHaveLength(warnings);
  });
});

describe("a call", () => {
  it("costs at most the smallest max or burst", async () => {
    const bucket = { max: 100, duration: "1m", algorithm: "bucket", burst: 7 } as const;
    const limiter = setup({ rate: [{ max: 50, duration: "1s" }, bucket] }).limiterOf();
    await expect(limiter.run(context, made, { cost: 8 })).rejects.toMatchObject({ code: "invalid_option" });
    expect(await limiter.run(context, made, { cost: 7 })).toBe("made");
  });

  it.each(["", "x".repeat(257), Number.NaN])("rejects an unusable key (%#)", async (key) => {
    await expect(setup(ONE).limiterOf().run(context, made, { key })).rejects.toMatchObject({
      code: "invalid_option",
      details: { option: "key", value: key },
    });
  });

  it("takes the keys 7 and '7' as one", async () => {
    const limiter = setup({ rate: { max: 5, duration: "1h" } }).limiterOf();
    await limiter.run(context, made, { key: 7 });
    expect(await limiter.status({ key: "7" })).toMatchObject({ remaining: [4] });
  });

  it.each([null, "context"])("rejects %j as its context", async (value) => {
    const limiter = setup(ONE).limiterOf();
    await expect(limiter.run(value as never, made)).rejects.toMatchObject({ code: "invalid_option" });
  });

  it("rejects a misspelt option", async () => {
    const limiter = setup(ONE).limiterOf();
    const options = { kye: "acme" } as object;
    const calls = [
      limiter.run(context, made, options),
      limiter.pauseFor("1s", options),
      limiter.resume(options),
      limiter.status(options),
      LimiterCore.runAll(context, [{ limiter, ...options }], made),
    ];
    await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject({ code: "unknown_option" })));
  });

  it("takes up to eight limits together", async () => {
    const limiter = setup(ONE).limiterOf();
    const keys = (count: number) => Array.from({ length: count }, (_, key) => ({ limiter, key }));
    expect(await LimiterCore.runAll(context, keys(8), made)).toBe("made");
    await expect(LimiterCore.runAll(context, keys(9), made)).rejects.toMatchObject({ code: "invalid_option" });
  });

  it.each([{}, "api"])("rejects %j in place of a limiter", async (limiter) => {
    const call = LimiterCore.runAll(context, [{ limiter }] as never, made);
    await expect(call).rejects.toMatchObject({ code: "invalid_option" });
  });
});

it("a pause lasts up to 366 days", async () => {
  const limiter = setup(ONE).limiterOf();
  await limiter.pauseFor("366d");
  await expect(limiter.pauseFor("367d")).rejects.toMatchObject({ code: "invalid_option" });
});
