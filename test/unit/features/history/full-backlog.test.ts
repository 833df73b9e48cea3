/** A full backlog of history refuses producers, and nothing that follows from accepted work. */

import { expect, it } from "vitest";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { defineQueue, FlowProducer, typed } from "../../../../src/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const REFUSAL = { code: "backlog_full", message: expect.stringContaining("history"), details: { history: true } };

const shop = defineQueue("shop", {
  jobs: { note: {} },
  workflows: { order: { messages: { go: typed() } } },
  history: { age: "forever", maxBacklogBytes: 1024 },
});

function setup() {
  const world = openWorld({ checkedQueue: "shop" });
  const queue = world.queue(shop, { history: false });
  const flows = new FlowProducer({ connection: world.connection, history: false });
  const snapshots = new SnapshotCommands(world.connection, "shop");
  const fill = async () => {
    await queue.cancel((await queue.add("note", "x".repeat(1024), { delay: "1h" })).id);
    expect(await snapshots.status()).toMatchObject({ isFull: true });
  };
  return { world, queue, flows, snapshots, fill };
}

it("refuses each way to add a job, stores nothing, and lets them in again once it has drained", async () => {
  const { world, queue, flows, snapshots, fill } = setup();
  const note = shop.job("note", 1);
  const elsewhere = { name: "other", queueName: "other" };
  const adds = [
    () => queue.add("note", 1),
    () => queue.add("note", 1, { lane: "acme", delay: "1h", jobId: "a" }),
    () => queue.addBulk([note, note].map(({ data }) => ({ name: "note" as const, data }))),
    () => queue.send("b", "go", 1, { add: { name: "order", data: 1 } }),
    () => flows.add({ ...note, children: [note] }),
    () => flows.add({ ...note, children: [elsewhere] }),
    () => flows.add({ ...elsewhere, children: [note] }),
  ];
  await fill();
  for (const add of adds) await expect(add()).rejects.toMatchObject(REFUSAL);
  expect(await world.connection.command(["KEYS", "emq:*}:job:*"])).toEqual([]);
  await world.queue("other").add("job", 1);
  await snapshots.drop(await snapshots.readAfter());
  for (const add of adds) await add();
});

it("answers an add over HTTP with 429, and names history", async () => {
  const { queue, fill } = setup();
  await fill();
  const token = "0123456789abcdef";
  const response = await createHttpApi({ queues: [queue], token }).fetch(
    new Request("http://localhost/queues/shop/jobs", {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify({ name: "note", data: 1 }),
    }),
  );
  expect([response.status, await response.text()]).toEqual([429, expect.stringContaining("history")]);
});

it("lets accepted work go on with its calls, added jobs, undos and scheduled runs, and records them", async () => {
  const { world, queue, snapshots, fill } = setup();
  const notes: unknown[] = [];
  const handlers = shop.handlers({
    note: ({ data }) => void notes.push(data),
    async order(_, { step }) {
      await step.run("charge", () => {}, { undo: () => step.add("refund", shop.job("note", "refund")) });
      await step.wait("go");
      await step.call("label", { ...shop.job("note", "label"), children: [shop.job("note", "address")] });
      await step.add("receipt", shop.job("note", "receipt"));
    },
  });
  world.worker(shop, handlers, { history: false });
  for (const jobId of ["kept", "cancelled"]) await queue.add("order", {}, { jobId });
  await queue.upsertJobScheduler("hourly", { pattern: "30 * * * *" }, { name: "note", data: "scheduled" });
  await world.drain();
  await fill();
  expect(await queue.add("order", {}, { jobId: "kept" })).toMatchObject({ outcome: "duplicate" });
  await queue.send("kept", "go", 1, { add: { name: "order", data: 1 } });
  await queue.cancel("cancelled");
  await world.advance("1h");
  expect(notes.toSorted()).toEqual(["address", "label", "receipt", "refund", "scheduled"]);
  expect(await snapshots.status()).toMatchObject({ isFull: true, waitingCount: 8 });
});

it("records each job of a flow that is removed once, and a parent that its child fails", async () => {
  const { flows, queue, snapshots } = setup();
  await snapshots.declare({ ageMs: Infinity, isRequired: true, maxBacklogBytes: undefined });
  const note = shop.job("note", 1);
  const tree = { ...note, children: [note, { ...note, children: [note] }] };
  await flows.removeFlow({ id: (await flows.add(tree)).job.id, queueName: "shop" });
  await queue.cancel((await flows.add({ ...note, children: [note] })).children[0]!.job.id);
  const all = await snapshots.readAfter();
  expect(all.map(({ ending }) => ending)).toEqual([...Array(4).fill("removed"), "cancelled", "dead"]);
  expect(new Set(all.map(({ id }) => id)).size).toBe(6);
});

type Fixture = ReturnType<typeof setup>;

it.each<[string, (fixture: Fixture) => Promise<unknown>]>([
  ["add", ({ queue }) => queue.add("note", 1)],
  ["add with its own ID", ({ queue }) => queue.add("note", 1, { id: "JOB00000000001" })],
  ["addBulk", ({ queue }) => queue.addBulk([{ name: "note", data: 1, opts: { id: "JOB00000000001" } }])],
  ["send", ({ queue }) => queue.send("a", "go", 1, { add: { name: "order", data: 1 } })],
  ["flow", ({ flows }) => flows.add({ name: "other", queueName: "other", children: [shop.job("note", 1)] })],
])("a producer's first %s declares its definition's policy, but does not undo an operator's choice", async (_, add) => {
  const first = setup();
  await add(first);
  expect((await first.snapshots.status()).policy).toEqual({ ageMs: Infinity, isRequired: true, maxBacklogBytes: 1024 });
  const [newer, off] = [setup(), setup()];
  const policy = { ageMs: 5000, isRequired: false, maxBacklogBytes: 9999 };
  await newer.snapshots.declare(policy);
  await off.snapshots.turnOff();
  await Promise.all([add(newer), add(off)]);
  expect([(await newer.snapshots.status()).policy, (await off.snapshots.status()).policy]).toEqual([policy, undefined]);
});

it("a producer keeps the order and the IDs of the adds that wait for its declaration, and a reader writes nothing", async () => {
  const { queue, snapshots } = setup();
  await queue.getJobCounts();
  expect((await snapshots.status()).policy).toBeUndefined();
  const added = await Promise.all([{}, { id: "JOB00000000001" }, {}].map((opts) => queue.add("note", 1, opts)));
  expect([added[1]!.id, added[0]!.id < added[2]!.id, await queue.count()]).toEqual(["JOB00000000001", true, 3]);
});

it("costs a handler's own add no attempt, so it neither kills a job nor runs an undo", async () => {
  const { world, queue, snapshots, fill } = setup();
  const effects: unknown[] = [];
  const handlers = shop.handlers({
    note: ({ data }) => (data === "forward" ? queue.add("note", "forwarded") : effects.push(data)),
    async order(_, { step }) {
      await step.run("charge", () => {}, { undo: () => effects.push("refund") });
      await step.run("mail", async () => void (await queue.add("note", "receipt")), { attempts: 1 });
    },
  });
  await queue.add("order", 1);
  await queue.add("note", "forward", { attempts: 1 });
  await fill();
  const worker = world.worker(shop, handlers, { history: false });
  await world.advance("1h");
  expect([effects, (await queue.getJobCounts()).dead]).toEqual([[], 0]);
  await worker.close();
  await snapshots.drop(await snapshots.readAfter());
  world.worker(shop, handlers);
  await world.advance("10m");
  expect(effects.toSorted()).toEqual(["forwarded", "receipt"]);
});

it("an add beyond maxWaiting still uses its handler's attempt", async () => {
  const world = openWorld();
  const full = world.queue("full");
  await full.setLimits({ maxWaiting: 1 });
  await full.add("job", 1);
  world.worker("source", () => full.add("job", 2));
  const { id } = await world.queue("source").add("job", 1, { attempts: 1 });
  await world.advance("1m");
  expect(await world.queue("source").getJob(id)).toMatchObject({ state: "dead", error: { code: "backlog_full" } });
});
