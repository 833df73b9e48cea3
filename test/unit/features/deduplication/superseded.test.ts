/** A dead job is not retried once its deduplication ID has newer data. */

import { describe, expect, it } from "vitest";
import {
  FlowProducer,
  type Handler,
  type JobOptions,
  type RetrySkip,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { errorOf } from "../../../support/errors.ts";
import { openWorld, warningsOf } from "../../../support/worlds/test-world.ts";

const REPLACE = { deduplication: { id: "sku-7", replace: true } };

const MODES: Record<string, JobOptions> = {
  replace: REPLACE,
  debounce: { debounce: { id: "sku-7", wait: "1s" } },
  keepLastIfActive: { deduplication: { id: "sku-7", keepLastIfActive: true } },
  "replace with a ttl": { deduplication: { id: "sku-7", replace: true, extend: true, ttl: "2s" } },
  "replace with the longest ID": { deduplication: { id: "s".repeat(256), replace: true } },
};

const REFUSAL = { code: "would_lose_work", details: { reason: "superseded" } };

/** A handler applies its data after five seconds, unless that is in `failing`. */
function setup() {
  const world = openWorld({ checkedQueue: "prices" });
  const queue = world.queue("prices");
  const [applied, failing] = [[] as unknown[], new Set<unknown>(["old"])];
  const apply = async (data: unknown) => {
    await new Promise<void>((resolve) => world.clock.after(5000, resolve));
    if (failing.has(data)) throw new Error("HTTP 503");
    applied.push(data);
  };
  const start = (handler: Handler = ({ data }) => apply(data)) => world.worker("prices", handler, { concurrency: 4 });
  const add = async (data: string, options: JobOptions = REPLACE, time = "1m") => {
    const job = await queue.add("set", data, { attempts: 1, ...options });
    await world.clock.advance(time);
    return job;
  };
  const retryAll = async () => {
    const skips: RetrySkip[] = [];
    failing.clear();
    const retried = await queue.retryJobs({}, { onSkip: (skip) => skips.push(skip) });
    await world.clock.advance("1m");
    return { retried, skips };
  };
  const names = async () =>
    (await world.connection.command(["SCAN", "0", "MATCH", "*:de:*", "COUNT", "1000"])) as [string, string[]];
  return { world, queue, applied, failing, apply, start, add, retryAll, names: async () => (await names())[1] };
}

describe.for(Object.entries(MODES))("with %s", ([, options]) => {
  it.for([
    ["after its death", "1m"],
    ["while it ran", "3s"],
  ])("a bulk retry skips a job whose newer data came %s", async ([, time]) => {
    const { start, add, applied, retryAll } = setup();
    start();
    const { id } = await add("old", options, time);
    await add("new", options);
    expect(await retryAll()).toEqual({ retried: 0, skips: [{ id, reason: "superseded", cause: undefined }] });
    expect(applied).toEqual(["new"]);
  });

  it("only the newest of several dead jobs is retried, and no name is left", async () => {
    const { queue, start, add, applied, failing, retryAll, names } = setup();
    start();
    failing.add("older").add("newest");
    for (const data of ["older", "old", "newest"]) await add(data, options);
    expect(await retryAll()).toMatchObject({ retried: 1, skips: { length: 2 } });
    expect({ applied, names: await names() }).toEqual({ applied: ["newest"], names: [] });
    expect((await queue.getOverview()).counts.dead).toBe(2);
  });
});

it.for<JobOptions>([{ deduplication: { id: "sku-7" } }, { deduplication: { id: "sku-7", policy: "short" } }])(
  "a later job in another mode supersedes nothing: %j",
  async (options) => {
    const { start, add, applied, retryAll } = setup();
    start();
    await add("old", options);
    await add("new", options);
    expect(await retryAll()).toEqual({ retried: 1, skips: [] });
    expect(applied).toEqual(["new", "old"]);
  },
);

it("long IDs that share a pointer do not supersede each other's jobs", async () => {
  const { start, add, retryAll } = setup();
  start();
  const optionsOf = (middle: string) => ({
    deduplication: { id: middle.padStart(129, "a").padEnd(256, "a"), replace: true },
  });
  await add("old", optionsOf("x"));
  await add("new", optionsOf("y"));
  expect(await retryAll()).toEqual({ retried: 1, skips: [] });
});

it("without onSkip, a warning counts the skipped jobs, and explain gives the reason", async () => {
  const { world, queue, start, add } = setup();
  start();
  const { id } = await add("old");
  expect((await queue.explain(id)).reasons[0]).not.toHaveProperty("retryRisk");
  await add("new");
  expect(await queue.retryJobs({})).toBe(0);
  expect(warningsOf(world, "1 superseded")).toHaveLength(1);
  expect((await queue.explain(id)).reasons).toMatchObject([{ kind: "dead", retryRisk: "superseded" }]);
});

it.for(["retry", "retryFlow"] as const)("%s needs force, also after the forced run has died", async (method) => {
  const { world, queue, start, add, applied, failing } = setup();
  start();
  const { id } = await add("old");
  await add("new");
  for (const isFixed of [false, true]) {
    expect(await errorOf(queue[method](id))).toMatchObject(REFUSAL);
    if (isFixed) failing.clear();
    await queue[method](id, { force: true });
    await world.clock.advance("1m");
  }
  expect(applied).toEqual(["new", "old"]);
});

it("a job stays superseded if the newer one is cancelled", async () => {
  const { queue, start, add, retryAll } = setup();
  start();
  await add("old");
  await queue.cancel((await add("new", { ...REPLACE, delay: "1h" })).id);
  expect(await retryAll()).toMatchObject({ retried: 0, skips: [{ reason: "superseded" }] });
});

it.for(["single", "bulk"])("a %s retry notices data that arrives after its own check", async (kind) => {
  const { world, queue, start, add, applied, failing } = setup();
  start();
  // A watched job is not plain, so a bulk retry applies the client's rules to it.
  const { id } = await add("old");
  await world.connection.command(["HSET", `emq:{prices}:job:${id}`, "watch", "0"]);
  failing.clear();
  const act = world.connection.act.bind(world.connection);
  world.connection.act = async (verb, keys, args, ...more) => {
    if (verb === "FEDIT" && args.includes("retry")) await queue.add("set", "new", REPLACE);
    return await act(verb, keys, args, ...more);
  };
  const skips: RetrySkip[] = [];
  if (kind === "single") expect(await errorOf(queue.retry(id))).toMatchObject(REFUSAL);
  else await queue.retryJobs({}, { onSkip: (skip) => skips.push(skip) });
  await world.clock.advance("1m");
  expect({ applied, skipCount: skips.length }).toEqual({ applied: ["new"], skipCount: kind === "bulk" ? 1 : 0 });
});

it("a job that has expired is superseded too", async () => {
  const { world, start, add, retryAll } = setup();
  await add("old", { ...REPLACE, expireIn: "1s" });
  start();
  await world.clock.advance("1m");
  await add("new");
  expect(await retryAll()).toMatchObject({ retried: 0, skips: [{ reason: "superseded" }] });
});

describe("a job that holds its ordered lane", () => {
  const inLane = { ...REPLACE, lane: "acme" };

  async function held() {
    const scene = setup();
    await scene.queue.setLimits({ lanes: { ordered: true } });
    scene.start();
    const { id } = await scene.add("old", inLane);
    await scene.add("publish", { lane: "acme" });
    return { ...scene, id };
  }

  it.for(["single", "bulk"])("runs before its newer data in a %s retry", async (kind) => {
    const { world, queue, id, add, applied, failing } = await held();
    await add("new", inLane);
    for (const isFixed of [false, true]) {
      if (isFixed) failing.clear();
      await (kind === "single" ? queue.retry(id) : queue.retryJobs({}));
      await world.clock.advance("1m");
    }
    expect(applied).toEqual(["old", "publish", "new"]);
  });

  it("runs if its newer data was cancelled in that lane", async () => {
    const { queue, add, applied, retryAll } = await held();
    await queue.cancel((await add("new", inLane)).id);
    await retryAll();
    expect(applied).toEqual(["old", "publish"]);
  });

  it("runs before newer data that has entered the lane after its add", async () => {
    const { queue, add, applied, retryAll } = await held();
    await queue.pause();
    const { id } = await add("new", { ...REPLACE, lane: "other" });
    await add("newest", inLane);
    await queue.resume();
    expect({ state: await queue.getState(id), ...(await retryAll()) }).toEqual({
      state: "pending",
      retried: 1,
      skips: [],
    });
    expect(applied).toEqual(["old", "publish", "newest"]);
  });

  it.for(["1m", "0s"])("is superseded by data in another lane, added %s ago", async (time) => {
    const { queue, id, add, retryAll } = await held();
    await add("new", { ...REPLACE, lane: "other" }, time);
    expect(await errorOf(queue.retry(id))).toMatchObject(REFUSAL);
    expect(await retryAll()).toMatchObject({ retried: 0, skips: [{ id, reason: "superseded" }] });
  });

  it("is superseded if its newer data ran before it held the lane", async () => {
    const { world, queue, start, apply, add, retryAll } = setup();
    await queue.setLimits({ lanes: { ordered: true } });
    let runs = 0;
    start(({ data }) => (runs++ === 0 ? Promise.reject(new UnrecoverableError("HTTP 401")) : apply(data)));
    const { id } = await add("old", inLane);
    await add("new", inLane);
    await queue.retry(id, { force: true });
    await world.clock.advance("1m");
    expect(await retryAll()).toMatchObject({ retried: 0, skips: [{ id, reason: "superseded" }] });
  });
});

describe("a workflow", () => {
  it("is not exempt, also from a step", async () => {
    const { queue, start, apply, add, applied, retryAll } = setup();
    start(({ data }, { step }) => step.run("write", () => apply(data), { attempts: 1 }));
    const { id } = await add("old");
    await add("new");
    expect(await retryAll()).toMatchObject({ retried: 0, skips: [{ id, reason: "superseded" }] });
    expect(await queue.retryJobs({}, { fromStep: "write" })).toBe(0);
    expect(await errorOf(queue.retry(id, { fromStep: "write" }))).toMatchObject(REFUSAL);
    expect(applied).toEqual(["new"]);
  });

  it("can still repeat its failed clean-up", async () => {
    const { world, queue, start, add } = setup();
    const refunds: unknown[] = [];
    let isDown = true;
    start(async ({ data }, { step }) => {
      const undo = () => {
        if (isDown) throw new UnrecoverableError("HTTP 401");
        refunds.push(data);
      };
      await step.run("charge", () => {}, { undo });
      if (data === "old") throw new UnrecoverableError("Out of stock");
    });
    const { id } = await add("old");
    await add("new");
    isDown = false;
    expect(await queue.retry(id, { cleanUp: true })).toBe("ok");
    await world.clock.advance("1m");
    expect(refunds).toEqual(["old"]);
  });
});

describe("a child", () => {
  it("is exempt, because its parent needs it", async () => {
    const { world, start, add, applied, retryAll } = setup();
    start();
    const child = { name: "set", data: "old", opts: { attempts: 1, deduplication: { id: "sku-7" } } };
    await new FlowProducer({ connection: world.connection }).add({
      queueName: "prices",
      name: "set",
      data: "parent",
      children: [{ ...child, queueName: "prices" }],
    });
    await world.clock.advance("1m");
    await add("new");
    expect(await retryAll()).toEqual({ retried: 2, skips: [] });
    expect(applied).toEqual(["new", "old", "parent"]);
  });

  it("is skipped in bulk with its superseded parent", async () => {
    const { start, apply, add, applied, retryAll } = setup();
    start(async ({ name, data }, { children }) =>
      name === "write"
        ? apply(data)
        : void (await children.run({ one: { queueName: "prices", name: "write", data, opts: { attempts: 1 } } })),
    );
    const { id } = await add("old");
    await add("new");
    const { retried, skips } = await retryAll();
    expect({ retried, applied }).toEqual({ retried: 0, applied: ["new"] });
    expect(skips.map(({ cause }) => cause?.id).toSorted()).toEqual([id, undefined]);
  });
});

it.for<[string, JobOptions]>([
  ["is removed", {}],
  ["reaches its age", { removeOnFail: { age: "30m" } }],
  ["is not kept", { removeOnFail: true }],
])("no name is left of a dead job that %s", async ([how, options]) => {
  const { queue, start, add, names } = setup();
  start();
  const { id } = await add("old", { ...MODES["replace with a ttl"], ...options }, "1h");
  if (how === "is removed") await queue.remove(id);
  expect(await names()).toEqual([]);
});

it("no name is left of a throttled job whose data was replaced", async () => {
  const { world, start, add, names } = setup();
  await add("first", { deduplication: { id: "sku-7", ttl: "2s" } }, "0s");
  await add("second", MODES["replace with a ttl"], "0s");
  start();
  await world.clock.advance("1m");
  expect(await names()).toEqual([]);
});

it("no name is left of a dead job that a count deletes", async () => {
  const { start, add, names } = setup();
  start();
  await add("old", { ...REPLACE, removeOnFail: 1 });
  await add("old", { removeOnFail: 1 });
  expect(await names()).toEqual([]);
});

it.for([{}, { keepResult: "1s" }])("no name is left of a kept completion: %j", async (options) => {
  const { start, add, names } = setup();
  start();
  await add("first", { ...MODES["replace with a ttl"], removeOnComplete: false, ...options }, "1s");
  await add("second", { ...MODES["replace with a ttl"], removeOnComplete: false, ...options });
  expect(await names()).toEqual([]);
});
