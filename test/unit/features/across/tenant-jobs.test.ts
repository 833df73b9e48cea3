/** Listing, pausing and cancelling a tenant's jobs in every queue. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { defineQueue, FlowProducer, type Tenant, type TenantJobFilter } from "../../../../src/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { ACME, GLOBEX, OWNED, tenantsFixture } from "./tenants-fixture.ts";

it.each([
  undefined,
  null,
  "acme",
  {},
  { tag: undefined },
  { tag: "" },
  { lane: undefined },
  { lane: "" },
  { lane: [] },
  { lane: ["acme", undefined] },
  { lane: Array.from({ length: 101 }, (_, at) => `lane-${at}`) },
  { tag: "t:acme", lane: undefined },
  { tag: undefined, lane: "acme" },
  { tag: "t:acme", name: "mail" },
])("every action refuses the tenant %j", async (tenant) => {
  const { queue, across } = tenantsFixture();
  await queue.add("mail", ACME);
  const jobs = across(tenant as Tenant);
  for (const call of [jobs.jobs().next(), jobs.pause(), jobs.resume(), jobs.cancel(), jobs.erase()])
    await expect(call).rejects.toMatchObject({ code: expect.stringMatching(/^(?:invalid|unknown)_(?:option|lane)$/) });
  expect(await queue.count()).toBe(1);
});

it.each([{ queues: [] }, { queues: "shop" }, { queue: ["shop"] }])("refuses the options %j", (options) => {
  expect(() => tenantsFixture().across({ tag: "t:acme" }, options as never)).toThrow(/queue/);
});

it("lists every queue and lane, with history and the jobs that were added by name", async () => {
  const { world, shop, queue, across } = tenantsFixture();
  const sync = defineQueue("sync", { jobs: { run: {} }, ...OWNED, history: { age: "1d" } });
  world.worker(sync, () => {});
  for (const tenant of ["acme", "globex", "initech"]) {
    await queue.add("order", { tenant });
    await world.queue("shop").add("mail", { tenant });
    await world.queue(sync).add("run", { tenant });
  }
  await world.advance(10);
  const list = async (tenant: Tenant, filter?: TenantJobFilter) => {
    const jobs = await Array.fromAsync(across(tenant, { queues: [shop, sync] }).jobs(filter));
    return jobs.map(({ queueName, name, state }) => `${queueName} ${name} ${state}`).sort();
  };
  const each = ["shop mail pending", "shop order pending", "sync run completed"];
  expect(await list({ lane: "acme" })).toEqual(each);
  expect(await list({ lane: ["acme", "globex", "acme"] })).toEqual([...each, ...each].sort());
  expect(await list({ tag: "t:acme" }, { state: "completed" })).toEqual(["sync run completed"]);
  expect(await list({ tag: "t:acme" })).toEqual(each);
  expect(await list({ tag: "t:acme", lane: "globex" })).toEqual([]);
  await expect(list({ tag: "t:acme" }, { tag: "t:globex" } as never)).rejects.toThrow("belongs in the tenant");
});

it("lists more jobs than a page has", async () => {
  const { queue, across } = tenantsFixture();
  await queue.addBulk(Array.from({ length: 1001 }, () => ({ name: "mail", data: ACME })));
  expect(await Array.fromAsync(across({ tag: "t:acme" }).jobs())).toHaveLength(1001);
});

it("pauses and resumes lanes, also in a queue that does not exist yet", async () => {
  const { world, shop, queue, across, start, ledger } = tenantsFixture();
  await across({ lane: "acme" }, { queues: [shop] }).pause();
  await expect(across({ lane: "globex", tag: "t:globex" }).pause()).rejects.toThrow("Only whole lanes can pause");
  await expect(across({ tag: "t:acme" }).resume()).rejects.toThrow("Only whole lanes can resume");
  start();
  await Promise.all([queue.add("mail", ACME), queue.add("mail", GLOBEX)]);
  await world.advance(10);
  expect(ledger).toEqual(["mail globex"]);
  await across({ lane: "acme" }).resume();
  await world.advance(10);
  expect(ledger).toEqual(["mail globex", "mail acme"]);
});

it("resumes a lane that was paused in a queue which has never had a job", async () => {
  const { queue, across } = tenantsFixture();
  await across({ lane: "acme" }, { queues: ["shop"] }).pause();
  await across({ lane: "acme" }).resume();
  expect((await queue.lane("acme").counts()).isPaused).toBe(false);
});

it("pauses and cancels while the history database is unreadable, which stops an erasure", async () => {
  const { queue, across } = tenantsFixture();
  await queue.add("mail", ACME);
  const path = join(tempFolder(), "history.db");
  writeFileSync(path, "no database".repeat(100));
  const tenant = across({ lane: "acme" }, { history: `sqlite:${path}` });
  await tenant.pause();
  expect(await tenant.cancel()).toBe(1);
  await expect(tenant.erase()).rejects.toMatchObject({ code: "history_unavailable" });
});

it("cancels in every queue, and a repeat spares the refunds", async () => {
  const { world, payments, queue, across, start, order } = tenantsFixture();
  start();
  const [own, other] = [await order({ ...ACME, refund: "job" }), await order(GLOBEX)];
  await world.queue(payments).add("refund", ACME);
  expect(await across({ tag: "t:acme" }).cancel("closed")).toBe(2);
  await world.advance(10);
  expect(await across({ tag: "t:acme" }).cancel()).toBe(0);
  expect(await queue.getJob(own)).toMatchObject({ state: "dead", lastError: expect.stringContaining("closed") });
  expect([await queue.getState(other), await world.queue(payments).count()]).toEqual(["scheduled", 1]);
});

it("cancels a parent before its child in an earlier queue", async () => {
  const { world, shop, payments, queue, across } = tenantsFixture();
  await using flows = new FlowProducer({ connection: world.connection });
  await flows.add({ ...shop.job("mail", ACME), children: [payments.job("refund", ACME)] });
  expect(await across({ lane: "acme" }).cancel()).toBe(2);
  expect((await queue.getJobCounts("dead")).dead).toBe(0);
});
