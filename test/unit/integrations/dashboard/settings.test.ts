/** What the forms for limits, lanes and retention store, and what they say about it. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-member-access -- responses are untyped JSON */

import { describe, expect, it } from "vitest";
import { EchoMQError } from "../../../../src/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { pageOf } from "./page-of.ts";

const BUCKET = { max: 30, duration: "1h", algorithm: "bucket", burst: 1 } as const;
const TIMEOUT = new EchoMQError("timeout", "The server did not reply.");

function setup() {
  const { world } = stepWorld(() => {});
  return { world, queue: world.queue("idle"), ...pageOf(world, "idle", { queues: ["idle"] }) };
}

describe("a rate", () => {
  it("is read with its algorithm wherever a form edits it", async () => {
    const { get, queue } = setup();
    await queue.setLimits({ rate: BUCKET, lanes: { rate: BUCKET }, names: { sms: BUCKET } });
    await queue.lane("a").rate({ max: 2, duration: "50ms", algorithm: "sliding" });
    const { limits } = await get("queue");
    expect([limits.rate, limits.lanes.rate, limits.names]).toEqual([BUCKET, BUCKET, [{ name: "sms", rate: BUCKET }]]);
    const rate = { max: 2, duration: "50ms", algorithm: "window" };
    expect((await get("lanes", { lane: "a" })).lanes).toMatchObject([{ rate, settings: { rate } }]);
  });

  it("moves to another job name", async () => {
    const { post, queue } = setup();
    await queue.setLimits({ names: { sms: BUCKET } });
    const names = [
      { name: "constructor", rate: BUCKET },
      { name: "sms", rate: null },
    ];
    expect(await post("setLimits", { names })).toEqual({
      notice: 'Rate limit of "constructor" is 30 per 1h (token bucket of 1).\nRate limit of "sms" is not set.',
    });
    expect(Object.keys((await queue.limits()).names)).toEqual(["constructor"]);
  });
});

describe("a save", () => {
  it("leaves the settings alone that it does not name", async () => {
    const { post, queue } = setup();
    await queue.add("mail", {}, { lane: "a" });
    await queue.setLimits({ rate: BUCKET, lanes: { concurrency: 2, maxWaiting: 4 } });
    await queue.lane("a").rate(BUCKET);
    await queue.lane("a").weight(5);
    await queue.setRetention({ removeOnComplete: { count: 10, age: "1d" } });
    expect(await post("setLimits", { concurrency: 7 })).toEqual({ notice: "Concurrency is 7." });
    expect(await post("setLimits", { lanes: { maxWaiting: null } })).toEqual({
      notice: "Default backlog cap is not set.",
    });
    expect(await post("setLane", { lane: "a", concurrency: false })).toEqual({
      notice: "Concurrency is exempt from the default.",
    });
    expect(await post("keepCompleted", { count: 2000 })).toEqual({ notice: "Jobs to keep is 2,000." });
    expect(await queue.limits()).toMatchObject({ concurrency: 7, rate: { burst: 1 }, lanes: { concurrency: 2 } });
    expect(await queue.lane("a").status()).toMatchObject({ limit: undefined, weight: 5, rate: { burst: 1 } });
    expect(await queue.retention()).toEqual({ removeOnComplete: { count: 2000, age: "1d" } });
  });

  it.each([
    [{ count: 0 }, true],
    [{ count: "all" }, false],
    [{ count: "all", age: "48 hours" }, { age: "2d" }],
  ])("of the retention %j stores %j", async (input, removeOnComplete) => {
    const { post, queue } = setup();
    expect(await post("keepCompleted", input)).not.toHaveProperty("done");
    expect(await queue.retention()).toEqual({ removeOnComplete });
  });

  it.each([
    [{ count: 0 }, { age: "1d" }, { count: 0, age: "1d" }],
    [{ count: 5, age: "1d" }, { count: null }, undefined],
  ])("of the retention %j and then %j stores %j", async (first, second, removeOnComplete) => {
    const { post, queue } = setup();
    await post("keepCompleted", first);
    expect(await post("keepCompleted", second)).not.toHaveProperty("done");
    expect(await queue.retention()).toEqual({ removeOnComplete });
  });

  it("sets what an ordered lane does after a death", async () => {
    const { post, queue } = setup();
    expect(await post("setLimits", { lanes: { onDead: "continue" } })).toEqual({
      notice: "Rule for a dead job is to start the next job.",
    });
    expect((await queue.limits()).lanes).toEqual({ onDead: "continue" });
    await post("setLimits", { lanes: { onDead: "hold" } });
    expect((await queue.limits()).lanes).toBeUndefined();
  });

  it.each([
    ["setLimits", { lanes: {}, names: [] }],
    ["setLane", { lane: "a" }],
    ["keepCompleted", {}],
  ])("without a change says so: %s", async (action, input) => {
    expect(await setup().post(action, input)).toEqual({ done: "Nothing was changed." });
  });

  it.each([
    ["setLimits", { maxWaiting: 5, concurrency: 0 }],
    ["setLimits", { maxWaiting: 5, lanes: { rate: { ...BUCKET, max: 0 } } }],
    ["setLimits", { maxWaiting: 5, names: [{ name: "", rate: BUCKET }] }],
    ["setLane", { lane: "a", weight: 2, concurrency: 0 }],
    ["setLane", { lane: "a", concurrency: 2, rate: { ...BUCKET, max: 0 } }],
    ["setLane", { lane: "a", concurrency: 2, rate: { ...BUCKET, duration: "soon" } }],
    ["setLane", { lane: "a", concurrency: 2, rate: { ...BUCKET, algorithm: "window" } }],
    ["setLane", { lane: "a", concurrency: 2, weight: 2_000_000 }],
    ["setLane", { lane: "a", concurrency: 2, isOrdered: true }],
    ["keepCompleted", { count: 5, age: "0" }],
    ["keepCompleted", { count: null, age: "1d" }],
  ])("with one invalid setting stores none: %s %j", async (action, input) => {
    const { post, queue } = setup();
    const read = () => Promise.all([queue.limits(), queue.lane("a").status(), queue.retention()]);
    const before = await read();
    expect((await post(action, input)).code).toMatch(/^invalid_/);
    expect(await read()).toEqual(before);
  });

  it("is refused only if a setting that it changes has another value than the form showed", async () => {
    const { post, queue } = setup();
    const save = (change: object) => {
      const seen = { Concurrency: "not set", "Rate limit": "not set" };
      return post("setLimits", { ...change, intent: { id: crypto.randomUUID(), seen } });
    };
    await queue.setLimits({ rate: BUCKET });
    expect(await save({ concurrency: 7 })).toEqual({ notice: "Concurrency is 7." });
    expect(await save({ concurrency: 7 })).toEqual({ notice: "Concurrency is 7." });
    expect(await save({ rate: { ...BUCKET, max: 99 } })).toEqual({
      code: "state",
      message: expect.stringContaining("is now 30 per 1h (token bucket of 1)."),
    });
    expect(await queue.limits()).toMatchObject({ concurrency: 7, rate: { max: 30 } });
  });

  it("that fails halfway says what the store holds", async () => {
    const { post, queue, world } = setup();
    const change = { lane: "a", concurrency: 3, weight: 2 };
    failCalls(world.connection, "act", { error: TIMEOUT, only: (name) => name === "GWEIGHT", times: 1 });
    expect(await post("setLane", change)).toEqual({
      code: "timeout",
      message: "Saved: Concurrency is 3. Not saved: Weight is 1, instead of 2. The server did not reply.",
    });
    expect(await queue.lane("a").status()).toMatchObject({ limit: 3, weight: 1 });
  });

  it("that cannot be read back does not claim that nothing was saved", async () => {
    const { post, world } = setup();
    let isDown = false;
    failCalls(world.connection, "act", { error: TIMEOUT, only: (name) => (isDown ||= name === "GWEIGHT") });
    expect((await post("setLane", { lane: "a", concurrency: 3, weight: 2 })).message).toBe(
      "Some of the settings may have been saved. The server did not reply.",
    );
  });
});

describe("an ordered lane", () => {
  it("says that it has lost its concurrency, and takes none until its order is off", async () => {
    const { post, queue } = setup();
    await queue.add("mail", {}, { lane: "a" });
    await queue.lane("a").limit(3);
    expect(await post("setLane", { lane: "a", isOrdered: true })).toEqual({
      notice: "Concurrency is not set.\nOrder is one at a time, in order.",
    });
    expect(await post("setLane", { lane: "a", concurrency: 5 })).toMatchObject({ code: "invalid_limit" });
    await post("setLane", { lane: "a", concurrency: 5, isOrdered: null });
    expect(await queue.lane("a").status()).toMatchObject({ limit: 5, isOrdered: false });
  });

  it("by default says whether its order or a concurrency wins", async () => {
    const { post, queue } = setup();
    await queue.add("mail", {}, { lane: "a" });
    await queue.setLimits({ lanes: { ordered: true } });
    expect((await post("setLimits", { lanes: { concurrency: 4 } })).warnings).toEqual([
      expect.stringContaining("has no effect"),
    ]);
    expect((await post("setLane", { lane: "a", concurrency: 4 })).warnings).toEqual([
      expect.stringContaining("no longer run in order"),
    ]);
  });
});

it("a lane's name is found with spaces around it, and an unknown one is not shown as in use", async () => {
  const { get, post, queue } = setup();
  await queue.addBulk(["acme", " padded"].map((lane) => ({ name: "mail", data: {}, opts: { lane } })));
  const found = await Promise.all(["acme ", " padded", "Acme "].map((lane) => get("lanes", { lane })));
  expect(found).toMatchObject([
    { lanes: [{ lane: "acme", isUsed: true }] },
    { lanes: [{ lane: " padded", isUsed: true }] },
    { lanes: [{ lane: "Acme", isUsed: false }] },
  ]);
  const warnings = [expect.stringContaining("has no pending or active jobs and had no settings")];
  expect(await post("changeQueue", { change: "pause", lane: "Acme" })).toEqual({ warnings });
  expect(await post("setLane", { lane: "ACME", concurrency: 1 })).toMatchObject({ warnings });
  expect(await post("changeQueue", { change: "pause", lane: "acme" })).toEqual({});
});
