/** A job that was added without its lane moves there before it runs. */

import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { BatchWorker, defineQueue, Queue, typed, Worker } from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";
import { tempFolder } from "../../../../support/temp-folder.ts";

interface Order {
  readonly tenant: string;
}

const jobs = { bill: { data: typed<Order>() } };
const shop = defineQueue("shop", { jobs, lane: ({ tenant }) => tenant });

it("a paused lane holds the job, which then runs once with its only attempt", async () => {
  await using world = createTestWorld();
  const runs: unknown[] = [];
  world.worker(shop, ({ lane, attempt }) => void runs.push({ lane, attempt }));
  await world.queue(shop).lane("acme").pause();
  await world.queue("shop").add("bill", { tenant: "acme" }, { attempts: 1 });
  await world.advance("1m");
  expect(runs).toEqual([]);

  await world.queue(shop).lane("acme").resume();
  await world.drain();
  expect(runs).toEqual([{ lane: "acme", attempt: 1 }]);
});

it("the job still expires in its lane", async () => {
  await using world = createTestWorld();
  let runs = 0;
  world.worker(shop, () => void runs++);
  await world.queue(shop).lane("acme").pause();
  await world.queue("shop").add("bill", { tenant: "acme" }, { expireIn: "5m" });
  await world.advance("10m");
  await world.queue(shop).lane("acme").resume();
  await world.advance("1m");
  expect(runs).toBe(0);
});

it.each(["window", "sliding", "bucket"] as const)("the job spends a %s rate once", async (algorithm) => {
  await using world = createTestWorld();
  const queue = world.queue("shop");
  await queue.setLimits({ rate: { max: 6, duration: "1h", algorithm } });
  for (let at = 0; at < 10; at++) await queue.add("bill", { tenant: `t${at % 3}` }, { cost: 2 });
  let runs = 0;
  world.worker(shop, () => void runs++, { concurrency: 4 });
  await world.advance("1m");
  expect(runs).toBe(3);
});

it("one worker keeps the order of an ordered lane", async () => {
  await using world = createTestWorld();
  const queue = world.queue("shop");
  await queue.lane("acme").ordered(true);
  const ids: string[] = [];
  for (let at = 0; at < 20; at++) ids.push((await queue.add("bill", { tenant: "acme" })).id);
  const ran: string[] = [];
  world.worker(shop, ({ id }) => void ran.push(id), { concurrency: 5 });
  await world.drain();
  expect(ran).toEqual(ids);
});

it("a setting on the job's name does not keep it from its lane", async () => {
  await using world = createTestWorld();
  const queue = world.queue("shop");
  await queue.lane("@bill").limit(1);
  await queue.add("bill", { tenant: "acme" });
  const lanes: unknown[] = [];
  world.worker(shop, ({ lane }) => void lanes.push(lane));
  await world.drain();
  expect(lanes).toEqual(["acme"]);
});

it("workers whose lane functions differ move a job only once", async () => {
  await using world = createTestWorld();
  const tokens: number[] = [];
  for (const prefix of ["old", "new"]) {
    const deploy = defineQueue("shop", { jobs, lane: ({ tenant }) => `${prefix}-${tenant}` });
    world.worker(deploy, ({ token }) => void tokens.push(token));
  }
  for (const tenant of ["a", "b", "c"]) await world.queue("shop").add("bill", { tenant });
  await world.queue("shop").add("bill", { tenant: "d" }, { lane: "chosen" });
  await world.drain();
  expect(tokens.toSorted((a, b) => a - b)).toEqual([1, 2, 2, 2]);
});

it("a batch gets its jobs from their lanes", async () => {
  await using world = createTestWorld();
  const queue = world.queue("shop");
  await queue.lane("paused").pause();
  for (const tenant of ["a", "paused", "a"]) await queue.add("bill", { tenant });
  const lanes: unknown[] = [];
  const handler = (batch: readonly { readonly lane?: string | undefined }[]): void =>
    void lanes.push(...batch.map(({ lane }) => lane));
  const worker = new BatchWorker(shop, handler, { connection: world.connection });
  await world.advance("1m");
  expect(lanes).toEqual(["a", "a"]);
  await worker.close();
});

it("a sandbox gets its job from its lane", { tags: "slow" }, async () => {
  const file = join(tempFolder({ "handler.mjs": "export default (job) => job.lane;" }), "handler.mjs");
  const options = { connection: "memory:moved-to-sandbox" };
  const [queue, worker] = [new Queue("shop", options), new Worker(shop, file, { ...options, sandbox: "thread" })];
  onTestFinished(async () => void (await Promise.all([queue.close(), worker.close()])));
  expect(await queue.addAndWait("bill", { tenant: "acme" })).toBe("acme");
});

it("a job whose lane cannot be told waits for a deploy that can, and keeps its attempt", async () => {
  await using world = createTestWorld();
  const lanes: unknown[] = [];
  const strict = world.worker(shop, ({ lane }) => void lanes.push(lane));
  const queue = world.queue("shop");
  const { id } = await queue.add("bill", { tenant: 7 }, { attempts: 1 });
  await world.advance("1s");
  await strict.close();
  expect(await queue.getJob(id)).toMatchObject({ state: "scheduled", lastError: expect.stringContaining("lane") });

  world.worker(defineQueue("shop", { jobs, lane: ({ tenant }) => `t${tenant}` }), ({ lane }) => void lanes.push(lane));
  await world.advance("1m");
  expect(lanes).toEqual(["t7"]);
});

it.each<[string, (data: Order) => string]>([
  ["names a paused lane", ({ tenant }) => tenant],
  ["fails for its data", () => ""],
])("a workflow that has started goes on where it is, although a new lane function %s", async (_, lane) => {
  await using world = createTestWorld();
  const workflows = { bill: { data: typed<Order>() } };
  const steps: string[] = [];
  const before = defineQueue("shop", { workflows });
  const start = (definition: typeof before) =>
    world.worker(definition, async (_job, { step }) => {
      await step.run("reserve", () => void steps.push("reserve"));
      await step.sleep("pause", "1h");
      await step.run("charge", () => void steps.push("charge"));
    });
  const worker = start(before);
  await world.queue(before).add("bill", { tenant: "acme" });
  await world.advance("1m");
  await worker.close();

  await world.queue("shop").lane("acme").pause();
  start(defineQueue("shop", { workflows, lane }));
  await world.advance("2h");
  expect(steps).toEqual(["reserve", "charge"]);
});

it("a child that moves into the ordered lane of its waiting parent still runs", async () => {
  await using world = createTestWorld();
  const orders = defineQueue("shop", {
    jobs,
    workflows: { order: { data: typed<Order>() } },
    lane: ({ tenant }) => tenant,
    limits: { lanes: { ordered: true } },
  });
  const ran: unknown[] = [];
  world.worker(
    orders,
    orders.handlers({
      bill: ({ lane }) => void ran.push(`bill in ${lane}`),
      async order({ data }, { step }) {
        await step.call("bill", { queueName: "shop", name: "bill", data });
        await step.run("ship", () => void ran.push("ship"));
      },
    }),
  );
  await world.queue("shop").add("order", { tenant: "acme" });
  await world.advance("1m");
  expect(ran).toEqual(["bill in acme", "ship"]);
});
