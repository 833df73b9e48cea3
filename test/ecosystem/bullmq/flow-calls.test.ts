/** Adding, changing and reading the children of BullMQ's flows, also wide ones with and without their index. */

import type { FlowJob, Job, JobsOptions } from "bullmq";
import { describe, expect, it, vi } from "vitest";
import { Session } from "../../../src/integrations/bullmq/session.ts";
import { FIXED_TEXTS } from "../../support/fixed-texts.ts";
import { outcome, take } from "./application.ts";
import { backendOf, commandsOn, complete, fail, HOUR, virtualApplication } from "./virtual-application.ts";

const leaf = (jobId: string, queueName = "main", opts: JobsOptions = {}) => ({
  name: jobId,
  queueName,
  opts: { jobId, ...opts },
});
const parent = (jobId: string, children: FlowJob[], queueName = "main") =>
  ({ ...leaf(jobId, queueName), children }) as FlowJob;
const under = (id: string) => ({ parent: { id, queue: "bull:main" } });

it.each([
  ["\0cause:fairemoved", ["removed"]],
  ["\0cause:remgone", []],
])("the prefix of the report %j tells a failure from a removal", async (report, errors) => {
  const { app, engine, queue, listed } = await virtualApplication();
  const children = [leaf("a", "other"), leaf("b", "other", { delay: HOUR, ignoreDependencyOnFailure: true })];
  await app.flows.add(parent("top", children));
  const other = commandsOn(engine, "emq:{other}:");
  const [child] = (await other("ZRANGE", "schedule", 0, 0)) as string[];
  const top = String(await other("HGET", `job:${child}`, "parent"));
  await other("RPUSH", "flow:outbox", `\0fail\0main\0${top}\0${child}\0id\0${report}`);
  await complete(await take(app.worker(null, {}, "other")));
  expect(await listed("waiting")).toBe("top");
  expect(Object.values((await (await queue.getJob("top"))?.getIgnoredChildrenFailures()) ?? {})).toEqual(errors);
});

describe.each(["main", "other"])("with children in the queue %s", (queueName) => {
  it("a child cannot move to a second parent, which then never starts", async () => {
    const { app, listed } = await virtualApplication();
    for (const id of ["first", "second"]) await app.flows.add(parent(id, [leaf("shared", queueName)]));
    const added = await outcome(app.otherQueue(queueName).add("a", {}, { jobId: "shared", ...under("second") }));
    expect(added).toEqual(["The parent job bull:main:second cannot be replaced. addJob", -7]);
    await complete(await take(app.worker(null, {}, queueName)));
    expect([await listed("waiting"), await listed("waiting-children")]).toEqual(["first", "second"]);
  });

  it.each(FIXED_TEXTS)("a child's error %j is a failure like any other", async (text) => {
    const { app, queue, listed } = await virtualApplication();
    await app.flows.add(parent("ignores", [leaf("a", queueName, { ignoreDependencyOnFailure: true })]));
    await app.flows.add(parent("waits", [leaf("b", queueName)]));
    const worker = app.worker(null, {}, queueName);
    for (const child of [await take(worker), await take(worker)])
      await child.moveToFailed(new Error(text), "token", false);
    const failures = await (await queue.getJob("ignores"))?.getIgnoredChildrenFailures();
    expect(Object.values(failures ?? {})).toEqual([expect.stringContaining(text)]);
    expect([await listed("waiting"), await listed("waiting-children")]).toEqual(["ignores", "waits"]);
  });

  it("a child whose parent is gone gets a new one", async () => {
    const { app, queue, listed } = await virtualApplication();
    await app.flows.add(parent("first", [leaf("shared", queueName)]));
    await queue.remove("first", { removeChildren: false });
    await app.flows.add(parent("second", [leaf("shared", queueName)]));
    expect(await listed("waiting-children")).toBe("second");
    await complete(await take(app.worker(null, {}, queueName)));
    expect(await listed("waiting")).toBe("second");
  });

  it("a flow under a missing parent is rejected, and adds nothing", async () => {
    const { app } = await virtualApplication();
    const added = await outcome(app.flows.add(leaf("a", queueName, under("none"))));
    expect(added).toEqual(["Missing key for parent job bull:main:none. addJob", -5]);
    expect(await app.otherQueue(queueName).count()).toBe(0);
  });

  it("a running parent waits only for an open child, and without using an attempt", async () => {
    const { add, app, backend } = await virtualApplication();
    await add("root");
    const root = await take(app.worker());
    const wait = (id?: string, token = "token") =>
      outcome(root.moveToWaitingChildren(token, id ? { child: { id, queue: `bull:${queueName}` } } : {}));
    expect(await wait()).toBe(false);
    for (const jobId of ["done", "open"]) await app.otherQueue(queueName).add("a", {}, { jobId, ...under("root") });
    await complete(await take(app.worker(null, {}, queueName)));
    expect([await wait("done"), await wait("none"), await wait("open", "wrong"), await wait("open")]).toEqual([
      false,
      false,
      ["Lock mismatch for job root. Cmd moveToWaitingChildren from active", -6],
      true,
    ]);
    expect(await backend.getJobData("root")).toMatchObject({ attemptsStarted: 1, attemptsMade: 0 });
  });

  it("a dependency is removed once, and only from a parent that exists", async () => {
    const { app, listed } = await virtualApplication();
    await app.flows.add(parent("root", [leaf("a", queueName), leaf("b", queueName)]));
    const children = backendOf(app.otherQueue(queueName));
    const detach = (id: string, from = "root") => outcome(children.removeChildDependency(id, `bull:main:${from}`));
    const missing = ["Missing key for parent job bull:main:none. removeChildDependency", -5];
    expect([await detach("a", "none"), await detach("a"), await detach("a")]).toEqual([missing, true, false]);
    expect([(await children.getJobData("a"))?.parent, await listed("waiting-children")]).toEqual([undefined, "root"]);
    await complete(await take(app.worker(null, {}, queueName)));
    await complete(await take(app.worker(null, {}, queueName)));
    expect([await detach("b"), (await children.getJobData("b"))?.parentKey]).toEqual([false, "bull:main:root"]);
  });

  it("removing the unprocessed children leaves finished and locked ones, and what is below them", async () => {
    const { app, backend } = await virtualApplication();
    const middles = ["done", "locked", "open"].map((id) => parent(id, [leaf(`of-${id}`, "leaves")], queueName));
    await app.flows.add(parent("root", [leaf("dead", queueName), ...middles]));
    const [worker, leafWorker] = [app.worker(null, {}, queueName), app.worker(null, {}, "leaves")];
    await fail(await take(worker));
    await complete(await take(leafWorker));
    await complete(await take(worker));
    await complete(await take(leafWorker));
    await take(worker);
    await backend.removeUnprocessedChildren("root");
    const left = async (name: string) => (await app.otherQueue(name).getJobs()).map(({ id }) => id).sort();
    expect((await left(queueName)).filter((id) => id !== "root")).toEqual(["dead", "done", "locked"]);
    expect(await left("leaves")).toEqual(["of-done", "of-locked"]);
  });

  it("a parent waits again for a completed child that is retried", async () => {
    const { app } = await virtualApplication();
    const { job } = await app.flows.add(parent("root", [leaf("a", queueName), leaf("b", queueName)]));
    const child = await take(app.worker(null, {}, queueName));
    await complete(child);
    expect(await outcome(child.retry("failed"))).toEqual([expect.stringContaining("not in the failed state"), -3]);
    expect(await job.getDependenciesCount()).toMatchObject({ processed: 1, unprocessed: 1 });
    await child.retry("completed");
    expect(await job.getDependenciesCount()).toMatchObject({ processed: 0, unprocessed: 2 });
  });
});

it("a flow whose parent's generated ID was taken is added whole, and runs", async () => {
  const { add, app, stored, listed } = await virtualApplication();
  await add("earlier", { delay: HOUR });
  const taken = String(await stored("GET", "de:%id:earlier"));
  const withIds = vi.spyOn(Session.prototype, "withIds");
  withIds.mockImplementationOnce((_count, use) => use([taken, "JOB0NgWEfAEJfs"]));
  await app.flows.add(parent("root", [leaf("a")])).finally(() => withIds.mockRestore());
  expect([await listed("waiting"), await listed("waiting-children")]).toEqual(["a", "root"]);
  await complete(await take(app.worker()));
  expect(await listed("waiting")).toBe("root");
});

it("a parent with a failed child cannot complete, and the error ends its retries", async () => {
  const { app } = await virtualApplication();
  await app.flows.add(parent("root", [leaf("a", "main", { failParentOnFailure: true })]));
  const worker = app.worker();
  await fail(await take(worker));
  await expect(complete(await take(worker))).rejects.toMatchObject({ name: "UnrecoverableError", code: -9 });
});

it("a stalled check delivers the results that a crash left behind, and drops unreadable ones", async () => {
  const { app, engine, stored, listed, backend } = await virtualApplication();
  await app.flows.add(parent("root", [leaf("a")], "other"));
  const job = await take(app.worker());
  const command = engine.command.bind(engine);
  engine.command = (parts) => (parts[0] === "LRANGE" ? Promise.resolve([]) : command(parts));
  await complete(job);
  engine.command = command;
  await stored("RPUSH", "flow:outbox", "garbage");
  const parents = app.otherQueue("other");
  expect([await listed("completed"), await parents.getJobState("root")]).toEqual(["a", "waiting-children"]);
  await backend.moveStalledJobsToWait();
  expect([await parents.getJobState("root"), await stored("LLEN", "flow:outbox")]).toEqual(["waiting", 0]);
});

it("the key of a removed child with a long ID stays whole for 30 days", async () => {
  const { app, clock } = await virtualApplication();
  const long = "x".repeat(300);
  const { job } = await app.flows.add(parent("root", [leaf(long, "main", { removeOnComplete: true })]));
  clock.shift(HOUR);
  await complete(await take(app.worker()));
  clock.shift(30 * 24 * HOUR);
  expect(await job.getChildrenValues()).toEqual({ [`bull:main:${long}`]: "done" });
});

it("a missing job has no children, and only dependencies have pages", async () => {
  const { backend } = await virtualApplication();
  expect(await backend.getDependencies("none", {})).toEqual({
    processed: {},
    unprocessed: [],
    ignored: {},
    failed: [],
  });
  expect(await backend.getDependencyCounts("none", ["unprocessed", "unknown"])).toEqual([0, 0]);
  await expect(backend.paginate("bull:main:a:logs", { start: 0, end: 1 })).rejects.toMatchObject({
    code: "unsupported",
  });
});

describe("reading children", () => {
  type Status = "processed" | "unprocessed" | "ignored" | "failed";
  const CURSORS = {
    processed: "nextProcessedCursor",
    unprocessed: "nextUnprocessedCursor",
    ignored: "nextIgnoredCursor",
    failed: "nextFailedCursor",
  } as const;
  const idsOf = (keys: readonly string[]) => keys.map((key) => key.replace("bull:leaves:", "")).join(" ");
  const open = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => `u${from + at}`).join(" ");

  async function page(job: Job, status: Status, cursor: number, count: number) {
    const found = await job.getDependencies({ [status]: { cursor, count } });
    const children = found[status]!;
    return { ids: idsOf(Array.isArray(children) ? children : Object.keys(children)), next: found[CURSORS[status]]! };
  }

  async function pages(job: Job, status: Status, count: number): Promise<string[]> {
    const all: string[] = [];
    for (let cursor = 0; all.length === 0 || (cursor !== 0 && all.length < 10);) {
      const { ids, next } = await page(job, status, cursor, count);
      all.push(ids);
      cursor = next;
    }
    return all;
  }

  /** The parent has three children of each finished kind, and `width` unprocessed ones. */
  async function setup(width: number) {
    const world = await virtualApplication();
    const { app } = world;
    const leaves = (ids: string, opts = {}) => ids.split(" ").map((id) => leaf(id, "leaves", opts));
    const children = [
      ...leaves("p0 p1 p2"),
      ...leaves("i0 i1 i2", { ignoreDependencyOnFailure: true }),
      ...leaves("f0 f1 f2", { failParentOnFailure: true }),
      ...leaves(open(0, width)),
    ];
    const { job } = await app.flows.add(parent("root", children, "leaves"));
    const worker = app.worker(null, {}, "leaves");
    const first = await Promise.all(Array.from({ length: 9 }, () => take(worker)));
    await Promise.all(first.map((child, at) => (at < 3 ? complete(child, { at }) : fail(child))));
    return { ...world, job, queue: app.otherQueue("leaves") };
  }

  async function expectReads({ job, queue }: Awaited<ReturnType<typeof setup>>, width: number): Promise<void> {
    expect(await job.getDependenciesCount()).toEqual({ processed: 3, unprocessed: width, ignored: 3, failed: 3 });
    for (const status of ["processed", "ignored", "failed"] as const) {
      const [a, b, c] = [0, 1, 2].map((at) => `${status[0]}${at}`);
      expect(await pages(job, status, 1)).toEqual([a, b, c]);
      expect(await pages(job, status, 2)).toEqual([`${a} ${b}`, c]);
      expect(await pages(job, status, 3)).toEqual([`${a} ${b} ${c}`]);
    }
    const most = width / 2 - 1;
    expect(await pages(job, "unprocessed", most)).toEqual([open(0, most), open(most, 2 * most), open(2 * most, width)]);
    expect((await page(job, "unprocessed", 0, 0)).ids).toBe("u0");
    const second = await job.getDependencies({ ignored: { count: 1 }, processed: { count: 1 } });
    expect(second).toMatchObject({ ignored: { "bull:leaves:i0": "no" }, processed: { "bull:leaves:p0": { at: 0 } } });
    expect(Object.values(await job.getChildrenValues())).toEqual([{ at: 0 }, { at: 1 }, { at: 2 }]);
    expect(await queue.getDependencies("root", "processed", 1, 1)).toMatchObject({
      items: [{ id: "bull:leaves:p1", v: { at: 1 } }],
      jobs: [{ id: "p1" }],
      total: 3,
    });
    const range = async (start: number, end: number) =>
      idsOf((await queue.getDependencies("root", "pending", start, end)).items.map(({ id }) => id));
    expect([await range(0, 0), await range(1, 2), await range(width - 2, -1), await range(2, 1)]).toEqual([
      "u0",
      "u1 u2",
      open(width - 2, width),
      "",
    ]);
  }

  /** Between two pages, one child is added, and then all but the last two are detached. */
  async function expectNoneSkipped({ job, queue }: Awaited<ReturnType<typeof setup>>, width: number): Promise<void> {
    const first = await page(job, "unprocessed", 0, 2);
    await queue.add("late", {}, { jobId: `u${width}`, parent: { id: "root", queue: "bull:leaves" } });
    const second = await page(job, "unprocessed", first.next, 2);
    const detach = (id: string) => backendOf(queue).removeChildDependency(id, "bull:leaves:root");
    await Promise.all(
      open(0, width - 1)
        .split(" ")
        .map(detach),
    );
    const third = await page(job, "unprocessed", second.next, 2);
    expect([first.ids, second.ids, third]).toEqual(["u0 u1", "u2 u3", { ids: open(width - 1, width + 1), next: 0 }]);
  }

  it("of a small parent gives each child once, and skips none while they change", async () => {
    const world = await setup(8);
    await expectReads(world, 8);
    await expectNoneSkipped(world, 8);
  });

  it("of a wide parent gives the same results with its index and without it", async () => {
    const world = await setup(192);
    const { engine } = world;
    await expectReads(world, 192);
    const [index] = (await engine.command(["KEYS", "emq:{leaves}:job:*:states"])) as string[];
    await engine.command(["RENAME", index!, "aside"]);
    await expectReads(world, 192);
    await engine.command(["RENAME", "aside", index!]);
    await expectNoneSkipped(world, 192);
  });
});
