/** The API of the dashboard's page for a tenant. */

/* oxlint-disable typescript/no-unsafe-call, typescript/no-unsafe-member-access -- responses are untyped JSON */
/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-return */

import { describe, expect, it } from "vitest";
import { Archiver, EchoMQError, UnrecoverableError } from "../../../../src/index.ts";
import type { DashboardAction, DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { bulkPages } from "./bulk-fixture.ts";
import { pageOf } from "./page-of.ts";
import { MAIL, ORDERS, openShop } from "./tenant-fixture.ts";

const ACME = { lane: "acme" };

interface Row {
  readonly queue: string;
  readonly name: string;
  readonly reason: string;
}

async function setup(options: Partial<DashboardOptions> = {}, declined: string[] = []) {
  const world = openWorld();
  const shop = openShop(world, declined);
  const order = await shop.seed("acme");
  await shop.seed("globex");
  await using archiver = new Archiver(MAIL, { connection: world.connection });
  await archiver.flush();
  const log: DashboardAction[] = [];
  // Each dashboard has a read cache of its own.
  const open = (more: Partial<DashboardOptions> = {}) =>
    pageOf(world, undefined, { queues: [ORDERS, MAIL], onAction: (action) => log.push(action), ...options, ...more });
  const rowsOf = async (list: string, tenant: object = ACME): Promise<Row[]> =>
    (await open().get("tenantJobs", { ...tenant, list })).rows;
  const namesOf = async (list: string, tenant?: object) =>
    (await rowsOf(list, tenant)).map(({ queue, name }) => `${queue} ${name}`).sort();
  let requests = 0;
  const intent = (seen = {}) => ({ home: "mail", intent: { id: `request-${++requests}`, seen } });
  return { world, ...shop, order, log, open, rowsOf, namesOf, intent };
}

describe.each([ACME, { tag: "org:acme" }, { ...ACME, tag: "org:acme" }])("the reads of %o", (tenant) => {
  it("count and list only its jobs, by queue and group, with history among the finished", async () => {
    const { open, namesOf } = await setup();
    expect((await open().get("tenant", tenant)).rows).toMatchObject([
      { queue: "mail", counts: { waiting: 1, running: 0, stuck: 1, finished: 1 }, isPartial: false },
      { queue: "orders", counts: { waiting: 1, running: 0, stuck: 1, finished: 0 }, isPartial: false },
    ]);
    expect(await namesOf("waiting", tenant)).toEqual(["mail send", "orders order"]);
    expect(await namesOf("stuck", tenant)).toEqual(["mail bounce", "orders blocked"]);
    expect(await namesOf("open", tenant)).toEqual(["mail bounce", "mail send", "orders blocked", "orders order"]);
    expect(await namesOf("finished", tenant)).toEqual(["mail reject", "mail send"]);
  });
});

describe("a list", () => {
  it("says why each job waits or runs", async () => {
    const { mail, rowsOf } = await setup();
    await mail.lane("acme").pause();
    await mail.add("reject", { tenant: "acme" });
    const reasons = Object.fromEntries((await rowsOf("open")).map(({ name, reason }) => [name, reason]));
    expect(reasons).toMatchObject({
      reject: expect.stringContaining('Its lane "acme" is paused'),
      order: expect.stringContaining("approve"),
      bounce: expect.stringContaining("Mailbox full"),
      blocked: expect.stringContaining("It has been blocked since"),
    });
  });

  it("has a running job", async () => {
    const { world, open } = await setup();
    const [started, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    world.worker("video", () => {
      started.resolve();
      return ended.promise;
    });
    await world.queue("video").add("encode", {}, ACME);
    await started.promise;
    const page = open({ queues: undefined });
    const [summary, list] = [
      await page.get("tenant", ACME),
      await page.get("tenantJobs", { ...ACME, list: "running" }),
    ];
    ended.resolve();
    expect(summary.rows[2]).toMatchObject({ queue: "video", counts: { running: 1, waiting: 0 } });
    expect(list.rows).toMatchObject([{ queue: "video", name: "encode", state: "active" }]);
  });

  it("has the failed clean-up among the stuck jobs", async () => {
    const { world, orders, order, namesOf } = await setup({}, ["acme"]);
    await orders.cancel(order);
    await world.drain();
    expect(await namesOf("stuck")).toContain("orders order");
  });

  it("has a dead refund among the stuck jobs", async () => {
    const { world, workers, orders, order, namesOf } = await setup();
    await orders.cancel(order);
    await world.drain();
    await workers[1]!.close();
    world.worker("mail", () => Promise.reject(new UnrecoverableError("Card closed")));
    await world.advance("61m");
    expect(await namesOf("stuck")).toEqual(["mail bounce", "mail refund", "orders blocked"]);
  });

  it("shows only memory if the dashboard leaves history out, and needs no database for the open jobs", async () => {
    const { open } = await setup();
    const finished = { ...ACME, list: "finished" };
    expect((await open({ history: false }).get("tenantJobs", finished)).rows).toMatchObject([{ name: "reject" }]);
    const cutOff = open({ history: `sqlite:${tempFolder()}` });
    expect(await cutOff.get("tenantJobs", finished)).toMatchObject({ code: "history_unavailable" });
    expect((await cutOff.get("tenantJobs", { ...ACME, list: "open" })).rows).toHaveLength(4);
    expect((await cutOff.get("tenant", ACME)).rows).toHaveLength(2);
  });

  it("reaches every job once, in pages of 50", async () => {
    const world = openWorld();
    const items = Array.from({ length: 40 }, () => ({ name: "job", data: {}, opts: ACME }));
    for (const name of ["a", "b", "c"]) await world.queue(name).addBulk(items);
    const { get } = pageOf(world, undefined);
    const pages: string[][] = [];
    let cursor: string | undefined;
    do {
      const page = await get("tenantJobs", { ...ACME, list: "waiting", cursor });
      pages.push(page.rows.map(({ id, queue }: { id: string; queue: string }) => queue + id));
      ({ cursor } = page);
    } while (cursor !== undefined);
    expect([pages.map(({ length }) => length), new Set(pages.flat()).size]).toEqual([[50, 50, 20], 120]);
    expect(await get("tenantJobs", { ...ACME, list: "waiting", cursor: "x" })).toMatchObject({
      code: "invalid_option",
    });
  });
});

it("stops at its budget beside another tenant's backlog, and says so", { tags: "slow" }, async () => {
  const world = openWorld();
  const queue = world.queue("mail");
  const opts = { lane: "globex", delay: "1h" } as const;
  for (let bulk = 0; bulk < 12; bulk++)
    await queue.addBulk(Array.from({ length: 1000 }, () => ({ name: "other", data: {}, opts })));
  await queue.add("late", {}, { ...ACME, delay: "2h" });
  await queue.add("ready", {}, ACME);
  const { get } = pageOf(world, undefined);
  expect((await get("tenant", ACME)).rows).toMatchObject([{ counts: { waiting: 1 }, isPartial: true }]);
  const first = await get("tenantJobs", { ...ACME, list: "waiting" });
  const second = await get("tenantJobs", { ...ACME, list: "waiting", cursor: first.cursor });
  expect([first.rows, second.rows, second.cursor]).toMatchObject([[{ name: "ready" }], [{ name: "late" }], undefined]);
});

it("counts 200 queues, and lists and pauses them all", { tags: "slow" }, async () => {
  const world = openWorld();
  for (let number = 100; number < 300; number++) await world.queue(`q${number}`).add("other", {});
  await world.queue("z").add("last", {}, ACME);
  const { get, post } = pageOf(world, undefined);
  expect(await get("tenant", ACME)).toMatchObject({ rows: [], queues: { length: 201 }, uncountedQueues: 1 });
  expect((await get("tenantJobs", { ...ACME, list: "open" })).rows).toMatchObject([{ queue: "z" }]);
  await post("changeTenant", { ...ACME, change: "pause" });
  expect((await world.queue("z").lane("acme").counts()).isPaused).toBe(true);
});

it("names a queue that cannot be read, and shows the others", async () => {
  const { world, open } = await setup();
  const error = new EchoMQError("permission", "Denied");
  const only = (...args: unknown[]) => JSON.stringify(args).includes("{mail}");
  for (const method of ["act", "command"] as const) failCalls(world.connection, method, { error, only });
  const { get } = open();
  expect(await get("tenant", ACME)).toMatchObject({
    rows: [
      { queue: "mail", error: "Denied", isPartial: true },
      { queue: "orders", counts: { waiting: 1 } },
    ],
    home: "orders",
  });
  expect(await get("tenantJobs", { ...ACME, list: "waiting" })).toMatchObject({
    rows: [{ name: "order" }],
    unread: ["mail: Denied"],
  });
});

describe("the dashboard's rules", () => {
  const REQUESTS = {
    tenant: {},
    tenantJobs: { list: "open" },
    eraseTenant: {},
  };
  async function codesOf(page: ReturnType<typeof pageOf>, tenant: object) {
    const codes = [];
    for (const [name, input] of Object.entries(REQUESTS))
      codes.push((await page[name.endsWith("Tenant") ? "post" : "get"](name, { ...tenant, ...input })).code);
    return codes;
  }

  it.each([{}, { tag: "" }, { lane: "" }, { ...ACME, tag: "" }])("refuse the empty tenant %o", async (tenant) => {
    const { open, namesOf, log } = await setup();
    expect(await codesOf(open(), tenant)).toEqual(Array(3).fill(expect.stringMatching(/^invalid_/)));
    expect(await namesOf("open")).toHaveLength(4);
    expect(log.map(({ applied }) => applied)).toEqual([undefined]);
  });

  it("let a read-only viewer look, and record what they tried", async () => {
    const { open, log } = await setup({ authorize: () => ({ user: "ada", readOnly: true }) });
    expect(await codesOf(open(), ACME)).toEqual([undefined, undefined, "forbidden"]);
    expect(log[0]).toMatchObject({ user: "ada", action: "eraseTenant", input: ACME, outcome: "forbidden" });
  });

  it("hide tags and errors under redaction", async () => {
    const { open, rowsOf } = await setup({ redact: true });
    expect(await codesOf(open(), { tag: "org:acme" })).toEqual(Array(3).fill("forbidden"));
    const rows = [...(await rowsOf("open")), ...(await rowsOf("finished"))];
    expect(rows).toHaveLength(6);
    expect(JSON.stringify(rows)).not.toMatch(/ada@|org:/);
  });

  it("count a child that force gives up in a hidden queue, and do not name it", async () => {
    const world = openWorld();
    world.worker("shown", (_, { step }) => step.call("child", { queueName: "hidden", name: "child", data: {} }));
    world.worker("hidden", async (_, { step }) => {
      await step.run("charge", () => {}, { undo: () => Promise.reject(new UnrecoverableError("Card closed")) });
      await step.wait("approve");
    });
    await world.queue("shown").add("parent", {}, ACME);
    await world.drain();
    const { post } = pageOf(world, undefined, { queues: ["shown"] });
    const reply = await post("eraseTenant", { ...ACME, force: true });
    expect(reply.forcedCount).toBeGreaterThan(reply.givenUp.length + reply.notRun.length);
    expect(JSON.stringify(reply)).not.toContain("hidden");
  });

  it("keep reads and actions to the queues that are shown", async () => {
    const { open, orders, namesOf } = await setup();
    const { get, post } = open({ queues: [MAIL] });
    expect(await get("tenant", ACME)).toMatchObject({ rows: [{ queue: "mail" }], isRestricted: true });
    await post("changeTenant", { ...ACME, change: "pause" });
    expect((await get("tenant", ACME)).queues).toEqual(["mail"]);
    await post("eraseTenant", ACME);
    expect((await orders.lane("acme").counts()).isPaused).toBe(false);
    expect(await namesOf("open")).toEqual(["orders blocked", "orders order"]);
  });
});

describe("an action", () => {
  it("pauses and resumes the lane everywhere, unless its pauses have changed since the page", async () => {
    const { open, intent, orders, mail } = await setup();
    const change = async (to: string, seen: object) =>
      await open().post("changeTenant", { ...ACME, change: to, ...intent(seen) });
    const see = async () => (await open().get("tenant", ACME)).seen;
    const pauses = () => Promise.all([mail, orders].map(async (queue) => (await queue.lane("acme").counts()).isPaused));
    await mail.lane("acme").pause();
    const partly = await see();
    expect(await change("pause", partly)).toEqual({ done: "The lane was paused in 2 queues." });
    expect(await change("resume", partly)).toMatchObject({ code: "state" });
    expect(await pauses()).toEqual([true, true]);
    await orders.pause();
    expect((await change("resume", await see())).warnings).toEqual([expect.stringContaining('the queue "orders"')]);
    expect(await pauses()).toEqual([false, false]);
  });

  it("cancels the counted jobs of every queue, and spares the refund when it is repeated", async () => {
    const { world, open, mail, ledger, namesOf } = await setup();
    const pages = await bulkPages(world, { queues: [ORDERS, MAIL] });
    const { queues } = await open().get("tenant", ACME);
    const count = () => pages.open({ change: "cancel", queues, filter: ACME });
    const first = await count();
    const late = await mail.add("send", { tenant: "acme" }, { delay: "1d" });
    expect([await first.confirm(), first.tally.skipped]).toEqual([first.tally.count, {}]);
    await world.drain();
    const second = await count();
    expect([second.ids, second.tally.skipped, await second.confirm()]).toEqual([[late.id], { undo_owed: 1 }, 1]);
    const [refund] = (await open().get("tenantJobs", { ...ACME, list: "open" })).rows;
    expect(await open().get("job", { queue: "mail", id: refund.id })).toMatchObject({ isOwed: true });
    await world.advance("61m");
    expect(ledger).toEqual(["charge acme", "charge globex", "refund acme"]);
    expect(await namesOf("open", { lane: "globex" })).toHaveLength(4);
  });

  it("reaches a job that was added by name, or says that it could not check it", async () => {
    const { world, open } = await setup();
    const byName = world.queue("mail");
    const { id } = await byName.add("send", { tenant: "initech" }, { delay: "1d" });
    const tenant = { lane: "initech" };
    const inMail = { ...tenant, queue: "mail" };
    const blind = open({ queues: undefined });
    expect(await blind.get("cancelCount", inMail)).toMatchObject({
      count: 0,
      warnings: [expect.stringContaining("Could not check")],
    });
    expect(await blind.post("eraseTenant", tenant)).toMatchObject({ unchecked: ["mail"], incomplete: {} });
    expect(await open().bulk({ ...inMail, change: "cancel" })).toEqual({ count: 1 });
    expect(await byName.getState(id)).not.toBe("scheduled");
  });

  it("erases once the refund has run, and until then says what is left", async () => {
    const { world, open, mail, ledger, namesOf, log } = await setup();
    await mail.upsertJobScheduler("digest", { every: "30d" }, { name: "send", data: { tenant: "acme" } });
    expect(await open().post("eraseTenant", ACME)).toMatchObject({
      done: expect.stringMatching(/^The tenant is not erased yet\. Removed \d jobs, 1 scheduler and/),
      left: [{ queueName: "mail", reason: "owed" }],
      leftCount: 1,
    });
    await world.advance("61m");
    expect(await open().post("eraseTenant", ACME)).toMatchObject({
      done: expect.stringMatching(/^The tenant was erased\./),
      leftCount: 0,
      forcedCount: 0,
    });
    expect(ledger).toContain("refund acme");
    expect([await namesOf("open"), await namesOf("finished")]).toEqual([[], []]);
    expect(await namesOf("finished", { lane: "globex" })).toEqual(["mail reject", "mail send"]);
    expect(log).toMatchObject([
      { outcome: "not_erased", applied: expect.stringContaining("1 scheduler") },
      { outcome: "ok" },
    ]);
  });

  it("gives up a failed undo only with force, and lists it", async () => {
    const { open, order, namesOf } = await setup({}, ["acme"]);
    const job = { id: order, queueName: "orders" };
    expect((await open().post("eraseTenant", ACME)).left).toEqual([{ ...job, reason: "undo_failed" }]);
    const forced = await open().post("eraseTenant", { ...ACME, force: true });
    expect(forced).toMatchObject({ givenUp: [job], forcedCount: 1, leftCount: 0 });
    expect(await namesOf("open")).toEqual([]);
  });

  it("does not call a tenant erased whose history it cannot reach", async () => {
    const { open, namesOf } = await setup({ queues: [MAIL] });
    for (const history of [false, `sqlite:${tempFolder()}`] as const)
      expect(await open({ history }).post("eraseTenant", ACME)).toMatchObject({ code: expect.any(String) });
    expect(await namesOf("finished")).toContain("mail send");
  });

  it("erases the history of a queue that no longer exists", async () => {
    const { workers, open, mail, orders } = await setup();
    await Promise.all(workers.map((worker) => worker.close()));
    await mail.obliterate({ force: true });
    await orders.removeJobs({ ...ACME, state: "scheduled" }, { suspended: true, force: true });
    expect((await open({ queues: undefined }).post("eraseTenant", ACME)).done).toMatch(
      /^The tenant was erased.* of 2 jobs/,
    );
  });

  it("says that it may have been partly applied if the store fails", async () => {
    const { world, open, log } = await setup();
    const page = open();
    failCalls(world.connection, "act", {
      error: new EchoMQError("server_busy", "Busy"),
      only: (name) => name === "CANCEL",
    });
    expect((await page.bulk({ ...ACME, queue: "orders", change: "cancel" })).message).toBe(
      "Some jobs may have been cancelled before this error. Busy",
    );
    expect(log).toMatchObject([{ outcome: "server_busy", applied: expect.any(String) }]);
  });
});
