/** Limits of the size that providers sell. */

import { expect, it } from "vitest";
import { RATE_LIMIT_ALGORITHMS } from "../../../../src/core/support/rate.ts";
import { scale } from "../../../../src/transition/store/limits/quota.ts";
import { setup } from "./limiter-fixture.ts";

const DAY_MS = 86_400_000;
const context = { signal: new AbortController().signal };

it.each([
  ["window", [0, 9e11]],
  ["sliding", [0, 9e11]],
  ["bucket", [3e11, 9e11]],
] as const)("a %s counts every unit of a monthly quota", async (algorithm, later) => {
  const { world, limiterOf } = setup({ rate: { max: 9e11, duration: "30d", algorithm }, maxWait: 0 });
  const limiter = limiterOf();
  const spend = (cost: number) => limiter.run(context, () => "made", { cost }).catch(() => "refused");
  expect([await spend(9e11 - 1), await spend(2), await spend(1)]).toEqual(["made", "refused", "made"]);
  const remaining = [];
  for (const days of [10, 30]) {
    await world.advance(days * DAY_MS);
    remaining.push(...(await limiter.status()).remaining);
  }
  expect(remaining).toEqual(later);
});

it.each(RATE_LIMIT_ALGORITHMS)("a %s keeps its usage when a deploy raises it to billions", async (algorithm) => {
  const { limiterOf } = setup({ rate: { max: 1000, duration: "1h", algorithm } });
  await limiterOf().run(context, () => {}, { cost: 700 });
  const raised = limiterOf("api", { rate: { max: 5e9, duration: "1h", algorithm } });
  expect((await raised.status()).remaining).toEqual([5e9 - 700]);
});

it("jobs that cost billions wait in line, and one that costs nothing waits only for a pause", async () => {
  const { world, calls, call, work, add, limiterOf } = setup({ rate: { max: 4e9, duration: "2s" } });
  const limiter = limiterOf();
  await add("a", 2, 4e9);
  await add("a", 1, 0);
  work("a", ({ data }, own) => limiter.run(own, () => call(Number(data) / 1e9), { cost: Number(data) }));
  await world.advance(2500);
  await limiter.pauseFor("30d");
  await add("a", 1, 0);
  await world.advance(3000);
  expect(calls.map(({ name, at }) => `${name} at ${at}`)).toEqual(["4 at 0", "0 at 0", "4 at 2000"]);
});

it.each([
  { max: 1e12 + 1, duration: "1s" },
  { max: 1, duration: "367d" },
] as const)("rejects %j", (rate) => {
  expect(() => setup({ rate }).limiterOf()).toThrow(expect.objectContaining({ code: "invalid_rate" }));
});

it("scales exactly beyond 2^53", () => {
  const values = [1, 1023, 1024, 2 ** 31 + 1, 366 * DAY_MS, 1e12 - 1, 2e12];
  for (const [value, factor, divisor] of values.flatMap((a) =>
    values.flatMap((b) => values.map((c) => [a, b, c] as const)),
  )) {
    const product = BigInt(value) * BigInt(factor);
    const quotient = Math.min(Number(product / BigInt(divisor)), 2 ** 51);
    expect(scale(value, factor, divisor)).toEqual({ quotient, remainder: Number(product % BigInt(divisor)) });
  }
});

it("warns of different limits under one name, unless the first limiter is closed", async () => {
  const warnings: string[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
  const { limiterOf } = setup({ concurrency: 1, logger });
  await limiterOf("api", { concurrency: 9, logger }).close();
  limiterOf();
  limiterOf();
  expect(warnings).toEqual([]);
  limiterOf("api", { concurrency: 2, logger });
  expect(warnings).toEqual([expect.stringContaining("different limits")]);
});

it("fills each window with calls of very different costs", async () => {
  const { world, calls, call, work, queue, limiterOf } = setup({ rate: { max: 60_000, duration: "2s" } });
  const limiter = limiterOf();
  world.engine.latencyMs = 2;
  await queue("a").addBulk(Array.from({ length: 90 }, (_, at) => ({ name: "ask", data: at % 5 === 0 ? 6000 : 300 })));
  work("a", ({ data }, own) => limiter.run(own, () => call(Number(data)), { cost: Number(data) }));
  await world.advance(3900);
  const used = calls.reduce((sum, { name, at }) => sum + (at >= 2000 ? Number(name) : 0), 0);
  expect(used).toBeGreaterThan(60_000 - 6000);
});
