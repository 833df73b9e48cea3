/** A time with two readings is refused, but never one that EchoMQ has stored or returned. */

import { describe, expect, it, onTestFinished } from "vitest";
import { readOverrides } from "../../../../src/features/job/stored-options.ts";
import { defineQueue, EventStream, Limiter, type Queue, type Rate, snooze } from "../../../../src/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";
import { errorOf } from "../../../support/errors.ts";

const TIMESTAMP = Date.UTC(2030, 0);
const YEAR_MS = 365 * 86_400_000;

function setup(): { world: TestWorld; queue: Queue } {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return { world, queue: world.queue("q") };
}

type Call<Value> = (tools: ReturnType<typeof setup>, value: Value) => unknown;

describe("a rate's duration", () => {
  it.each(
    Object.entries<Call<Rate>>({
      "a queue": ({ queue }, rate) => queue.setLimits({ rate }),
      "all lanes": ({ queue }, rate) => queue.setLimits({ lanes: { rate } }),
      "a name": ({ queue }, rate) => queue.setLimits({ concurrency: 1, names: { a: rate } }),
      "a lane": ({ queue }, rate) => queue.lane("acme").rate(rate),
      "a limiter": ({ world: { connection } }, rate) => new Limiter("api", { connection, rate: [rate] }).close(),
      "a definition": (_, rate) => defineQueue("q", { jobs: { a: {} }, limits: { rate } }),
    }),
  )("of 60 is refused for %s, and nothing is stored", async (_, call) => {
    const tools = setup();
    const before = await tools.queue.limits();
    const error = await errorOf(async () => await call(tools, { max: 5, duration: 60 }));
    expect(error).toMatchObject({ code: "invalid_option", message: expect.stringContaining('"60s" or "60ms"') });
    expect(await tools.queue.limits()).toEqual(before);
  });

  it.each([0.5, 1, 30, "60", 300, 900, 3600, 86_400, 604_800, 2_592_000] as const)(
    "of %j looks like seconds, and with a unit is read back in a form that can be set again",
    async (duration) => {
      const { queue } = setup();
      expect((await errorOf(() => queue.setLimits({ rate: { max: 5, duration } }))).code).toBe("invalid_option");
      await queue.setLimits({ rate: { max: 5, duration: `${duration}ms` } });
      await queue.setLimits({ lanes: { rate: (await queue.limits()).rate } });
      expect((await queue.limits()).lanes?.rate?.duration).toBe(`${Math.ceil(Number(duration))}ms`);
    },
  );

  it.each([100, 250, 1000, 15_000, 60_000, 3_600_000, 86_400_000])("of %d is milliseconds", async (duration) => {
    const { queue } = setup();
    await queue.setLimits({ rate: { max: 5, duration } });
    expect((await queue.limits()).rate?.duration).toBe(duration);
  });
});

describe("a retention's age", () => {
  it.each(["removeOnFail", "workflowHistory"])("needs a unit in a worker's %s", (option) => {
    expect(() => setup().world.worker("q", () => {}, { [option]: { age: 3600 } })).toThrow(`${option}.age is 3600`);
  });

  it("is read back with a unit", async () => {
    const { queue } = setup();
    await queue.setRetention({ removeOnComplete: { count: 5, age: "90 min" } });
    await queue.setRetention(await queue.retention());
    expect(await queue.retention()).toEqual({ removeOnComplete: { count: 5, age: "90m" } });
  });
});

describe("the time for which something is remembered", () => {
  const quick = { key: "k", timeout: 0 };
  const calls = Object.entries<Call<never>>({
    "deduplication.ttl": ({ queue }, ttl) => queue.add("a", {}, { deduplication: { id: "a", ttl } }),
    "keyTtl of send": ({ queue }, keyTtl) => queue.send("ada", "paid", 1, { key: "k", keyTtl }),
    "keyTtl of ask": ({ queue }, keyTtl) =>
      queue.ask("ada", "paid", 1, { ...quick, keyTtl }).catch((error: { code?: string }) => {
        if (error.code === "invalid_option") throw error;
      }),
    "keyTtl as a default": ({ world }, keyTtl) => world.queue("q", { defaultSendOptions: { keyTtl } }),
    olderThan: ({ queue }, olderThan) => queue.clean({ state: "dead", olderThan }),
    "maxAge of a stream": ({ world: { connection } }, maxAge) =>
      new EventStream("q", "s", { connection, maxAge }).close(),
    "maxAge of events": ({ queue }, maxAge) => queue.keepEvents({ maxAge }),
  });

  it.each(calls)("needs a unit in %s", async (_, call) => {
    for (const bare of [86_400, "86400"]) {
      const error = await errorOf(async () => await call(setup(), bare as never));
      expect(error).toMatchObject({
        code: "invalid_option",
        message: expect.stringContaining('"86400s" or "86400ms"'),
      });
    }
    for (const time of ["1d", Temporal.Duration.from({ days: 1 })]) await call(setup(), time as never);
  });

  it("needs none for 0, and is read back with one", async () => {
    const { queue } = setup();
    await queue.add("a", {}, { deduplication: { id: "a", ttl: 0 } });
    expect(await queue.clean({ state: "pending", olderThan: 0 })).toBe(1);
    await queue.keepEvents({ maxAge: "90 min" });
    await queue.keepEvents((await queue.keptEvents())!);
    expect((await queue.keptEvents())?.maxAge).toBe("90m");
  });

  it("blocks a running workflow that has none, and undoes nothing", async () => {
    const { world, queue } = setup();
    const undone: string[] = [];
    const mail = { queueName: "mail", name: "a", data: {}, opts: { deduplication: { id: "a", ttl: 5000 as never } } };
    world.worker(queue.name, async (_, { step }) => {
      await step.run("charge", () => 1, { undo: () => void undone.push("charge") });
      await step.add("mail", mail);
    });
    const { id } = await queue.add("order", {});
    await world.advance("1h");
    expect([undone, (await queue.getJob(id))?.blocked]).toEqual([[], expect.anything()]);
  });
});

describe("a timestamp in place of a duration", () => {
  const option =
    (opts: (ms: number) => object): Call<number> =>
    ({ queue }, ms) =>
      queue.add("a", {}, opts(ms));

  it.each(
    Object.entries<Call<number>>({
      ...Object.fromEntries(
        ["delay", "timeout", "expireIn", "ttl", "deadline", "backoff"].map((name) => [
          name,
          option((ms) => ({ [name]: ms })),
        ]),
      ),
      defaultJobOptions: ({ world }, delay) => world.queue("q", { defaultJobOptions: { delay } }),
      changeDelay: async ({ queue }, ms) => queue.changeDelay((await queue.add("a", {}, { delay: "1h" })).id, ms),
      snooze: (_, ms) => snooze(ms),
    }),
  )("is refused in %s, unlike a number that means for ever", async (_, call) => {
    const error = await errorOf(async () => await call(setup(), TIMESTAMP));
    expect(error).toMatchObject({ code: "invalid_option", message: expect.stringContaining("looks like a timestamp") });
    for (const years of [50, 100]) await call(setup(), years * YEAR_MS);
  });

  it("is no problem with a unit", async () => {
    const { queue } = setup();
    const { id } = await queue.add("a", {}, { timeout: `${TIMESTAMP}ms` });
    expect((await queue.getJob(id))?.options).toEqual({ timeoutMs: TIMESTAMP });
  });
});

it("stored options are read as milliseconds", () => {
  const backoff = { type: "fixed", delay: TIMESTAMP, cap: TIMESTAMP };
  const retention = { removeOnComplete: { age: 3600 }, removeOnFail: { count: 5, age: TIMESTAMP } };
  expect(readOverrides(JSON.stringify({ ...retention, backoff, timeout: TIMESTAMP, delay: TIMESTAMP }))).toMatchObject({
    keepCompleted: { ms: 3600 },
    keepDead: { count: 5, ms: TIMESTAMP },
    backoff: { delayMs: TIMESTAMP, capMs: TIMESTAMP },
    timeoutMs: TIMESTAMP,
    delayMs: TIMESTAMP,
  });
});
