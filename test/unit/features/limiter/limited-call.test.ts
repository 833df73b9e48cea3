/** What becomes of a call and its permit when its job is suspended, abandoned or only replayed. */

import { expect, it } from "vitest";
import { noteStepInPermits } from "../../../../src/features/permits/enclosing-permits.ts";
import { RequeueError } from "../../../../src/features/retry/control-error.ts";
import { scriptedJob } from "./scripted-job.ts";

const LIMITS = { concurrency: 1, rate: { max: 5, duration: "1h" }, maxWait: "1s" } as const;
const hang = () => new Promise(() => {});

it("a suspension releases the permit of a call that waits for a step, which stays charged", async () => {
  const { world, limiterOf, handler } = scriptedJob();
  const limiter = limiterOf("one", LIMITS);
  void handler.call(limiter, () => {
    noteStepInPermits();
    return hang();
  });
  await world.advance(0);
  await handler.suspend();
  expect(await limiter.status()).toMatchObject({ held: 0, remaining: [4] });
});

it("a call that waits during a suspension is not made, and is refunded", async () => {
  const { world, paused, handler } = scriptedJob();
  const limiter = await paused(10, LIMITS);
  const outcome = handler.try(limiter);
  await world.advance(0);
  await handler.suspend();
  await world.advance(10);
  expect(await outcome).toBeInstanceOf(RequeueError);
  expect(await limiter.status()).toMatchObject({ held: 0, remaining: [5] });
});

it.each([0, 500])("an aborted call that hangs keeps its permit for a grace of %i ms and a lease", async (graceMs) => {
  const { world, limiterOf, step } = scriptedJob();
  const limiter = limiterOf("one", LIMITS);
  const own = step({ graceMs: () => graceMs });
  void own.call(limiter, hang);
  await world.advance(0);
  own.abort();
  // The wait does not keep the process alive.
  await world.ports.clock.runUntilIdle({ limitMs: 1000 });
  await world.advance(graceMs + 29_999);
  expect(await limiter.status()).toMatchObject({ held: 1 });
  await world.advance(1);
  expect(await limiter.status()).toMatchObject({ held: 0, remaining: [4] });
});

it("a call that throws stays charged, also after a nested call that was made", async () => {
  const { limiterOf, handler } = scriptedJob();
  const [outer, inner] = [limiterOf("outer", LIMITS), limiterOf("inner", LIMITS)];
  await handler.try(outer, () => handler.call(inner, () => Promise.reject(new Error("declined"))));
  expect(await outer.status()).toMatchObject({ held: 0, remaining: [4] });
  expect(await inner.status()).toMatchObject({ held: 0, remaining: [4] });
});

it("an outer call that replaces a nested refusal with its own error stays charged", async () => {
  const { limiterOf, paused, handler } = scriptedJob();
  const [outer, inner] = [limiterOf("outer", LIMITS), await paused(60_000)];
  await handler.try(outer, () => handler.call(inner).catch(() => Promise.reject(new Error("fallback failed"))));
  expect(await outer.status()).toMatchObject({ remaining: [4] });
});

it("a step learns when each call asks, is granted and ends, and whether it is nested", async () => {
  const { api, limiterOf, step } = scriptedJob();
  const events: string[] = [];
  const own = step({
    noteRequest(name, { isNested }) {
      events.push(`${name} asks${isNested ? ", nested" : ""}`);
      return { onGrant: () => events.push(`${name} granted`), onEnd: () => events.push(`${name} ended`) };
    },
  });
  await own.call(api, async () => {
    await own.call(limiterOf("direct"));
    await own.call(limiterOf("later"));
  });
  expect(events).toEqual([
    "api asks",
    "api granted",
    "direct asks, nested",
    "direct granted",
    "direct ended",
    "later asks, nested",
    "later granted",
    "later ended",
    "api ended",
  ]);
});

it("a handler that checkReplay replays takes no permit", async () => {
  const { paused, step, requests } = scriptedJob();
  const replayed = step({ host: { isCheck: true } as never });
  expect(await replayed.try(await paused(60_000))).toBe("made");
  expect(requests()).toEqual([]);
});

it.each([
  { hasFailed: true, isRefused: true, listeners: 1 },
  { hasFailed: true, isRefused: false, listeners: 0 },
  { hasFailed: false, isRefused: true, listeners: 0 },
])("only a refusal that failed code may never await is kept from ending the process: %j", async (how) => {
  const { world, paused, handler } = scriptedJob();
  const limiter = await paused(how.isRefused ? 60_000 : 0);
  const before = process.listenerCount("unhandledRejection");
  handler.state.hasFailed = how.hasFailed;
  await handler.try(limiter, () => Promise.reject(new Error("declined")));
  expect(process.listenerCount("unhandledRejection") - before).toBe(how.listeners);
  await world.settle();
});

it("a context without a signal works outside a job", async () => {
  const { world, limiterOf } = scriptedJob();
  const limiter = limiterOf("one", LIMITS);
  const call = () => limiter.run({ signal: undefined } as never, () => world.pause(4).then(() => "made"));
  const [results] = await Promise.all([Promise.all([call(), call()]), world.advance(10)]);
  expect(results).toEqual(["made", "made"]);
});
