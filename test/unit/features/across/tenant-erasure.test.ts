/** What `erase` waits for, gives up and reports. `test/checkers/tenants` searches the whole store afterwards. */

import { expect, it } from "vitest";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import { defineQueue, FlowProducer, typed, UnrecoverableError } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { warningsOf } from "../../../support/worlds/test-world.ts";
import { untilAborted } from "../steps/step-functions.ts";
import { ACME, GLOBEX, notErased, OWNED, tenantsFixture } from "./tenants-fixture.ts";

const TAG = { tag: "t:acme" };
const LANE = { lane: "acme" };
const HISTORY = { history: { age: "1d" } } as const;

it("runs the undos and shields, and leaves nothing, without the test moving the clock", async () => {
  const { queue, across, start, order, ledger, keysWith } = tenantsFixture();
  start();
  for (const data of [ACME, { ...ACME, refund: "shield" }, GLOBEX] as const) await order(data);
  await queue.add("mail", ACME, { delay: "1d", deduplication: { id: "digest-acme", ttl: "7d" } });
  for (const data of [ACME, GLOBEX])
    await queue.upsertJobScheduler(`daily-${data.tenant}`, { every: "1d" }, { name: "mail", data });
  const nothingLost = { givenUp: [], notRun: [], forcedCount: 0 };
  expect(await across(TAG).erase()).toEqual({ jobs: 3, pastJobs: 0, schedulers: 1, ...nothingLost });
  expect([ledger, await keysWith("acme")]).toEqual([["refund acme", "refund acme"], []]);
  expect([await queue.count(), (await queue.getJobSchedulers()).schedulers.length]).toEqual([1, 1]);
});

it("resolves in a store without queues", async () => {
  expect(await tenantsFixture().across(TAG).erase()).toMatchObject({ jobs: 0 });
});

it.each([{ force: 1 }, { timeout: "soon" }, { forced: true }])("refuses the options %j", async (options) => {
  const { queue, across } = tenantsFixture();
  await queue.add("mail", ACME);
  await expect(across(TAG).erase(options as never)).rejects.toThrow(/force|timeout/);
  expect(await queue.count()).toBe(1);
});

it("waits up to its timeout for a job that an undo has added to a new queue", async () => {
  const { world, payments, across, start, order, ledger } = tenantsFixture();
  start();
  await order({ ...ACME, refund: "job" });
  const first = notErased(across(TAG).erase({ timeout: "5s" }));
  await world.advance("5s");
  const left = [{ id: expect.any(String), queueName: "payments", reason: "owed" }];
  expect(await first).toMatchObject({ code: "not_erased", jobs: 1, left, leftCount: 1 });
  const second = across(TAG).erase({ timeout: "5s", force: true });
  await world.advance("3s");
  world.worker(payments, () => void ledger.push("refund"));
  await world.advance("2s");
  expect([(await second).givenUp, ledger]).toEqual([[], ["refund"]]);
});

it("names a failed undo at once, and gives it up only with force", async () => {
  const { world, queue, across, start, order, keysWith } = tenantsFixture();
  start();
  const job = { id: await order({ ...ACME, refund: "broken" }), queueName: "shop" };
  await queue.cancel(job.id);
  await world.advance(10);
  const { message, left } = await notErased(across(TAG).erase({ timeout: "1h" }));
  expect([left, await queue.getState(job.id)]).toEqual([[{ ...job, reason: "undo_failed" }], "dead"]);
  expect(message).toMatch(new RegExp(`1 job is left.*${job.id} in "shop".*force`));
  expect(await across(TAG).erase({ force: true })).toMatchObject({ jobs: 1, givenUp: [job], forcedCount: 1 });
  expect([warningsOf(world, job.id).at(-1), await keysWith("acme")]).toEqual([expect.stringContaining("forced"), []]);
});

it("keeps a refund job that has died", async () => {
  const { world, payments, across, start, order } = tenantsFixture();
  start();
  world.worker(payments, () => Promise.reject(new Error("down")), { attempts: 1 }).on("failed", () => {});
  await order({ ...ACME, refund: "job" });
  await across(TAG).cancel();
  await world.advance(10);
  expect((await notErased(across(TAG).erase())).left).toMatchObject([{ queueName: "payments", reason: "undo_failed" }]);
});

it("runs no step in a paused lane, and ends the workflows that have none to run", async () => {
  const { queue, across, start, order, ledger } = tenantsFixture();
  start();
  const [undo, shield] = [await order(ACME), await order({ ...ACME, refund: "shield" })];
  await order({ ...ACME, refund: "never" });
  await across(LANE).pause();
  const { left } = await notErased(across(LANE).erase());
  expect(new Set(left)).toEqual(new Set([undo, shield].map((id) => ({ id, queueName: "shop", reason: "paused" }))));
  expect(await across(LANE).erase({ force: true })).toMatchObject({
    givenUp: [{ id: undo }],
    notRun: [{ id: shield }],
  });
  expect([ledger, (await queue.lane("acme").counts()).isPaused]).toEqual([[], true]);
});

it("says that the queue is paused", async () => {
  const { queue, across, start, order } = tenantsFixture();
  start();
  await order(ACME);
  await queue.pause();
  expect((await notErased(across(TAG).erase({ timeout: "1h" }))).left).toMatchObject([{ reason: "paused" }]);
});

it("resets the limits of a whole lane only", async () => {
  const { queue, across, keysWith } = tenantsFixture();
  const lane = queue.lane("acme");
  await queue.add("mail", ACME);
  await Promise.all([lane.ordered(true), lane.weight(3), lane.maxWaiting(9), lane.rate({ max: 1, duration: "1s" })]);
  await across({ ...TAG, ...LANE }).erase();
  expect(await lane.counts()).toMatchObject({ depth: 0, isOrdered: true, weight: 3 });
  await across(LANE).erase();
  expect(await keysWith("acme")).toEqual([]);
});

it("waits for a running job, and stops it only with force", async () => {
  const { world, shop, queue, across } = tenantsFixture();
  const { promise, resolve } = Promise.withResolvers<void>();
  world.worker(shop, () => promise);
  const { id } = await queue.add("mail", ACME);
  await world.clock.advance(10);
  expect((await notErased(across(TAG).erase())).left).toEqual([{ id, queueName: "shop", reason: "running" }]);
  expect(await across(TAG).erase({ force: true })).toMatchObject({ jobs: 1, forcedCount: 0 });
  resolve();
});

it("throws while a producer goes on", async () => {
  const { world, queue, across } = tenantsFixture();
  await queue.add("mail", ACME);
  const only = (verb: string) => (verb === "CLEAN" && void queue.add("mail", ACME)) ?? false;
  failCalls(world.connection, "act", { error: new Error("unused"), only });
  expect(await notErased(across(TAG).erase())).toMatchObject({ message: expect.stringContaining("keep arriving") });
});

it("lists at most 1000 jobs", { tags: "slow" }, async () => {
  const { world, queue, across, start } = tenantsFixture();
  const worker = start();
  await queue.addBulk(Array.from({ length: 1002 }, () => ({ name: "order", data: ACME })));
  await world.advance(10);
  await worker.close();
  const { left, leftCount, message } = await notErased(across(TAG).erase());
  expect([left.length, leftCount, message.length < 400]).toEqual([1000, 1002, true]);
  const { givenUp, forcedCount } = await across(TAG).erase({ force: true });
  expect([givenUp.length, forcedCount]).toEqual([1000, 1002]);
});

it("removes children, but not one that another tenant's job needs", async () => {
  const { world, shop, pages, across, keysWith } = tenantsFixture();
  await using flows = new FlowProducer({ connection: world.connection });
  const shared = pages.job("page", "shared", { jobId: "shared" });
  const own = { ...pages.job("page", "of acme"), children: [pages.job("page", "also of acme")] };
  await flows.add({ ...shop.job("mail", ACME), children: [own, shared] });
  await flows.add({ ...shop.job("mail", GLOBEX), children: [shared] });
  expect((await across(TAG, { queues: [shop] }).erase()).jobs).toBe(3);
  expect([await keysWith("acme"), await world.queue(pages).getState("shared")]).toEqual([[], "pending"]);
  expect((await world.queue(shop).getJobCounts("awaiting_children")).awaiting_children).toBe(1);
});

it("removes a graph whose jobs share their children, and starts none", async () => {
  const { world, shop, pages, across, keysWith } = tenantsFixture();
  await using flows = new FlowProducer({ connection: world.connection });
  const page = pages.job("page", "of acme");
  const nodes = { top: shop.job("mail", ACME), left: page, right: page, bottom: page };
  await flows.addDAG({ nodes, deps: { top: ["left", "right"], left: ["bottom"], right: ["bottom"] } });
  expect([(await across(TAG).erase()).jobs, await keysWith("acme")]).toEqual([4, []]);
});

it("finds the children of a workflow that is deleted as it dies", async () => {
  const { world, shop, pages, queue, across, keysWith } = tenantsFixture();
  world.worker(pages, () => {}, { removeOnComplete: false });
  const order = shop.handlers({
    mail() {},
    async order(_, { step }) {
      await step.call("page", pages.job("page", "of acme"));
      await step.wait("ship");
    },
  });
  world.worker(shop, order, { removeOnFail: true }).on("failed", () => {});
  await queue.add("order", ACME);
  await world.advance(10);
  await across(TAG).erase();
  expect(await keysWith("acme")).toEqual([]);
});

it.each([
  ["lets a job finish that another tenant's clean-up waits for", true, "owed"],
  ["removes a job that another tenant's running workflow waits for", false, undefined],
])("%s, if it has no mark, as from 0.13.0", async (_, isCancelled, reason) => {
  const { world, shop, payments, queue, across } = tenantsFixture();
  const order = shop.handlers({
    mail() {},
    order: (_, { step }) => step.shield((shielded) => shielded.call("pay", payments.job("refund", ACME))),
  });
  world.worker(shop, order).on("failed", () => {});
  const { id } = await queue.add("order", GLOBEX);
  await world.advance(10);
  const [child] = (await world.queue(payments).searchJobs()).jobs;
  await world.connection.command(["HDEL", `emq:{payments}:job:${child!.id}`, "opts"]);
  if (isCancelled) await queue.cancel(id);
  const erasing = across(TAG).erase();
  if (reason === undefined) expect((await erasing).jobs).toBe(1);
  else expect((await notErased(erasing)).left).toEqual([{ id: child!.id, queueName: "payments", reason }]);
});

it("keeps the finished child of a workflow whose clean-up has failed", async () => {
  const { world, shop, payments, queue, across } = tenantsFixture();
  const undo = () => Promise.reject(new UnrecoverableError("refused"));
  const order = shop.handlers({
    mail() {},
    async order(_, { step }) {
      await step.call("pay", payments.job("refund", ACME), { undo });
      await step.wait("ship");
    },
  });
  world.worker(shop, order).on("failed", () => {});
  world.worker(payments, () => {}, { removeOnComplete: false });
  await queue.add("order", ACME);
  await world.advance(10);
  expect(await notErased(across(TAG).erase())).toMatchObject({ jobs: 0, leftCount: 1 });
  expect((await across(TAG).erase({ force: true })).jobs).toBe(2);
});

it("in a step, spares the caller and its parent, and is retried until the undos have run", async () => {
  const { world, across, start, order, ledger } = tenantsFixture();
  const accounts = defineQueue("accounts", { workflows: { close: {}, erase: {} }, ...OWNED });
  start();
  await order(ACME);
  const handlers = accounts.handlers({
    close: (_, { step }) => step.call("child", accounts.job("erase", ACME)),
    erase: (_, { step }) => step.run("erase", () => across(TAG).erase()),
  });
  world.worker(accounts, handlers, { removeOnComplete: false });
  const { id } = await world.queue(accounts).add("close", ACME);
  await world.waitForState(id, "completed");
  expect(ledger).toEqual(["refund acme"]);
});

it("in a plain job, spares the caller, and stops the tenant's other job on its worker", async () => {
  const { world, across } = tenantsFixture();
  const accounts = defineQueue("accounts", { jobs: { close: {}, export: {} }, ...OWNED });
  const handlers = accounts.handlers({
    export: (_, context) => untilAborted(context as never),
    async close(_, { signal }) {
      const { jobs } = await across(TAG).erase();
      return { jobs, isAborted: signal.aborted };
    },
  });
  world.worker(accounts, handlers, { concurrency: 2, removeOnComplete: false }).on("failed", () => {});
  const queue = world.queue(accounts);
  const other = await queue.add("export", ACME);
  await world.waitForState(other.id, "active");
  const { id } = await queue.add("close", ACME);
  await world.waitForState(id, "completed");
  expect(await (await queue.getJob(id))?.result()).toEqual({ jobs: 1, isAborted: false });
  expect(await queue.getJob(other.id)).toBeUndefined();
});

it.each([
  { version: "0.13.0", ageMs: 0, force: false, isRefused: true },
  { version: "0.13.0", ageMs: 0, force: true, isRefused: false },
  { version: "0.13.0", ageMs: 11_000, force: false, isRefused: false },
  { version: "0.14.0", ageMs: 0, force: false, isRefused: false },
])("changes nothing beside a live worker whose undos add unmarked jobs: %j", async ({ version, ageMs, ...rest }) => {
  const { world, payments, across } = tenantsFixture();
  const refunds = world.queue(payments);
  await refunds.add("refund", ACME);
  await world.queue("shop").add("mail", GLOBEX);
  const entry = JSON.stringify({ askedAt: world.clock.now() - ageMs, beatMs: 1000, concurrency: 1, version });
  await world.connection.command(["HSET", new QueueKeys("shop").workers, "old", entry]);
  const stopped = JSON.stringify({ askedAt: world.clock.now() - 60_000, beatMs: 1000, concurrency: 1, version });
  await world.connection.command(["HSET", new QueueKeys("shop").workers, "stopped", stopped]);
  const erasure = across(TAG).erase({ force: rest.force });
  if (rest.isRefused)
    expect(await notErased(erasure)).toMatchObject({
      code: "not_erased",
      message: expect.stringMatching(/0.13.*"shop"/),
    });
  else await erasure;
  expect(await refunds.count()).toBe(rest.isRefused ? 1 : 0);
});

it("reaches a queue of which only history is left, and the history of children", async () => {
  const { world, across } = tenantsFixture();
  const sync = defineQueue("sync", { workflows: { run: {} }, ...OWNED, ...HISTORY });
  const files = defineQueue("files", { jobs: { read: {} }, ...HISTORY });
  const workers = [
    world.worker(sync, (_, { step }) => step.call("read", files.job("read", {})), { workflowHistory: false }),
    world.worker(files, () => {}),
  ];
  const [own, other] = await world.queue(sync).addBulk([ACME, GLOBEX].map((data) => ({ name: "run", data })));
  await world.advance(10);
  await world.advance("5s");
  await Promise.all(workers.map((worker) => worker.close()));
  await world.queue(sync).obliterate({ force: true });
  expect(await world.queue(sync).queues()).toEqual(["files"]);
  expect(await Array.fromAsync(across(TAG).jobs())).toMatchObject([{ id: own!.id, isFromHistory: true }]);
  await expect(across(TAG, { history: false, queues: [sync] }).erase()).rejects.toMatchObject({
    code: "history_unavailable",
  });
  expect(await across(TAG).erase()).toMatchObject({ jobs: 0, pastJobs: 2 });
  expect((await world.queue(files).searchJobs()).jobs).toHaveLength(1);
  expect((await world.queue(sync).searchJobs()).jobs).toMatchObject([{ id: other!.id }]);
});

it.each([
  ["a worker says that the queue derives tags", TAG, true],
  ["a worker says that the queue derives lanes", LANE, true],
  ["no worker is listed, and the queue has tags", TAG, false],
  ["no worker is listed, and the queue has lanes", LANE, false],
])("without the definition, says what it could not check if %s", async (_, tenant, hasWorker) => {
  const { world, shop, pages, queue, across, start, keysWith } = tenantsFixture();
  if (hasWorker) await start().waitUntilReady();
  else await queue.add("mail", GLOBEX);
  await world.queue(pages).add("page", {});
  await queue.add("mail", ACME, { delay: "1d" });
  await world.queue("shop").add("mail", ACME, { delay: "1d" });
  await world.advance(10);
  await across({ lane: "initech" }).pause();
  const error = await notErased(across(tenant).erase({ force: true }));
  expect(error).toMatchObject({
    jobs: 1,
    left: [],
    unchecked: ["shop"],
    message: expect.stringContaining("--definitions"),
  });
  expect([(await across(tenant, { queues: [shop] }).erase()).jobs, await keysWith("acme")]).toEqual([1, []]);
});

it("without the definition, looks at every job of a long queue", { tags: "slow" }, async () => {
  const { world, queue, across } = tenantsFixture();
  await queue.addBulk(Array.from({ length: 1200 }, () => ({ name: "mail", data: GLOBEX, opts: { delay: "1d" } })));
  await world.queue("shop").add("mail", ACME);
  expect((await notErased(across(TAG).erase())).unchecked).toEqual(["shop"]);
});

it("erases an encrypted queue by its tags, but does not guess what it cannot decrypt", async () => {
  const { world, across } = tenantsFixture();
  const codecOf = (byte: number) => withEncryption(json, { keys: [{ id: "k", key: btoa(String(byte).repeat(16)) }] });
  const vaultOf = (byte: number) =>
    defineQueue("vault", { jobs: { keep: { data: typed<typeof ACME>() } }, ...OWNED, codec: codecOf(byte) });
  for (const data of [ACME, GLOBEX]) await world.queue(vaultOf(1)).add("keep", data);
  expect((await across(TAG).erase()).jobs).toBe(1);
  await world.queue("vault", { codec: codecOf(1) }).add("keep", ACME);
  for (const queues of [undefined, [vaultOf(2)]])
    expect(await notErased(across(TAG, { queues }).erase())).toMatchObject({ jobs: 0, unchecked: ["vault"] });
  expect((await across(TAG, { queues: [vaultOf(1)] }).erase()).jobs).toBe(1);
});

it("eraseHistory finds the rows whose data implies the tag, or warns that it cannot", async () => {
  const { world } = tenantsFixture();
  const sync = defineQueue("sync", { jobs: { run: {} }, ...OWNED, ...HISTORY });
  await world.worker(sync, () => {}, { history: false }).waitUntilReady();
  await world.queue(sync).add("run", { tenant: "initech" });
  await world.queue("sync").addBulk([ACME, GLOBEX].map((data) => ({ name: "run", data })));
  await world.advance(10);
  expect(await world.queue("sync").eraseHistory(TAG)).toBe(0);
  expect(warningsOf(world, "2 other job")).toHaveLength(1);
  expect(await world.queue(sync).eraseHistory(TAG)).toBe(1);
  expect((await world.queue(sync).searchJobs()).jobs).toHaveLength(2);
});
