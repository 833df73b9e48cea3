/** BullMQ's classes and EchoMQ's own on one queue. */

import { describe, expect, it, onTestFinished } from "vitest";
import { SnapshotCommands } from "../../../src/features/history/snapshot-commands.ts";
import { FlowProducer, Queue, Worker } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { connect } from "../../../src/runtime/connection/connect.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application, connectionTo, emitted, take } from "./application.ts";

const server = useServer({ tcp: true });

describe.each(["memory", "valkey"])("on %s", (engine) => {
  function open(prefix: string) {
    const connection = engine === "memory" ? "memory:mixed-bullmq" : server().url;
    const app = new Application(createBackend({ connection }), { prefix, connection: connectionTo(server()) });
    const queue = app.own(new Queue(`${prefix}:main`, { connection }));
    onTestFinished(async () => {
      const { findings } = await queue.doctor();
      await app.close();
      expect(findings).toEqual([]);
    });
    const worker = (handler: (job: { name: string }) => unknown) =>
      app.own(new Worker(queue.name, handler, { connection }));
    return { app, queue, worker, connection };
  }

  it("a BullMQ producer gets the result of a flow from an EchoMQ worker", { tags: "slow" }, async () => {
    const { app, worker } = open("flow");
    const events = app.events();
    await events.waitUntilReady();
    const { job } = await app.flows.add({
      name: "root",
      queueName: "main",
      opts: { removeOnComplete: false },
      children: [{ name: "leaf", queueName: "main" }],
    });
    const result = job.waitUntilFinished(events);
    const ran: string[] = [];
    worker(({ name }) => ({ ran: [...ran, name], count: ran.push(name) }));
    expect(await result).toEqual({ ran: ["leaf", "root"], count: 2 });
    expect(await job.getState()).toBe("completed");
  });

  it("lasting history records what a BullMQ worker ends, and its full backlog refuses a BullMQ producer", async () => {
    const { app, queue, connection } = open("history");
    const lease = connect(connection);
    onTestFinished(() => lease.release());
    const snapshots = new SnapshotCommands(lease.engine, queue.name);
    await snapshots.declare({ ageMs: Infinity, isRequired: true, maxBacklogBytes: 2500 });
    await (await app.queue.add("removed", {})).remove();
    await app.queue.addBulk(["done", "fails"].map((name) => ({ name, data: {}, opts: { removeOnComplete: true } })));
    const worker = app.worker(async ({ name }) => (name === "done" ? 7 : Promise.reject(new Error("no"))));
    await emitted(worker, "failed");
    const endings = (await snapshots.readAfter()).map(({ ending, fields }) => [ending, fields.get("result")]);
    expect(endings).toEqual([
      ["removed", undefined],
      ["completed", "7"],
      ["dead", undefined],
    ]);
    await expect(app.queue.add("more", {})).rejects.toThrow(/history/);
    await app.queue.upsertJobScheduler("hourly", { pattern: "0 0 1 1 *" });
    expect(await app.queue.getDelayedCount()).toBe(1);
  });

  it("a full backlog of history refuses a whole BullMQ flow, but not the children of an accepted job", async () => {
    const { app, queue, connection } = open("history-flow");
    const lease = connect(connection);
    onTestFinished(() => lease.release());
    const flow = (root: string, leaf: string) => ({
      name: "root",
      queueName: root,
      children: [{ name: "leaf", queueName: leaf }],
    });
    const { job: accepted } = await app.flows.add(flow("main", "main"));
    await new SnapshotCommands(lease.engine, queue.name).declare({ ageMs: 1e9, isRequired: true, maxBacklogBytes: 1 });
    await (await app.queue.add("removed", {})).remove();
    for (const refused of [flow("main", "other"), flow("other", "main")])
      await expect(app.flows.add(refused)).rejects.toThrow(/history/);
    await using other = new Queue("history-flow:other", { connection });
    expect((await other.searchJobs({})).jobs).toEqual([]);
    await app.flows.add(flow("other", "other"));
    const parent = { id: accepted.id!, queue: accepted.queueQualifiedName };
    await app.flows.add({ ...flow("main", "main"), opts: { parent } });
    expect(await app.queue.getJobCounts("waiting", "waiting-children")).toEqual({ waiting: 2, "waiting-children": 2 });
  });

  it("EchoMQ reads the stack of each attempt that failed on a BullMQ worker", async () => {
    const { app, queue } = open("stack");
    const { id } = await app.queue.add("job", {}, { attempts: 3, stackTraceLimit: 2 });
    const worker = app.worker(async function sendMail(job) {
      throw new TypeError(`try ${job.attemptsMade}`);
    });
    await new Promise<void>((resolve) => worker.on("failed", (job) => job?.attemptsMade === 3 && resolve()));
    const job = await queue.getJob(id!);
    const traced = (message: string) => ({
      name: "TypeError",
      message,
      stack: expect.arrayContaining([expect.stringContaining("sendMail")]),
    });
    expect(job?.error).toMatchObject(traced("try 2"));
    expect(job?.history.map(({ error }) => error)).toMatchObject([
      { message: "try 0", stack: [] },
      traced("try 1"),
      traced("try 2"),
    ]);
  });

  it("an EchoMQ worker runs a BullMQ child once, and its parent keeps waiting", async () => {
    const { app, queue, worker, connection } = open("failure");
    const { job } = await app.flows.add({
      name: "root",
      queueName: "main",
      children: [{ name: "leaf", queueName: "main" }],
    });
    await new Promise((resolve) => worker(() => Promise.reject(new Error("no"))).on("failed", resolve));
    expect(await app.queue.getFailed()).toMatchObject([{ name: "leaf", attemptsMade: 1 }]);
    expect(await job.getState()).toBe("waiting-children");
    const flows = app.own(new FlowProducer({ connection }));
    const tree = await flows.getFlow({ queueName: queue.name, id: (await queue.getJob(job.id!))!.id });
    expect(tree?.children).toMatchObject([{ key: undefined, job: { name: "leaf" }, state: "dead" }]);
  });

  it.each(["main", "other"])(
    "an EchoMQ worker does not run a parent whose child in %s failed it",
    async (queueName) => {
      const { app, worker } = open(`doomed-${queueName}`);
      const { job } = await app.flows.add({
        name: "root",
        queueName: "main",
        children: [{ name: "leaf", queueName, opts: { failParentOnFailure: true } }],
      });
      await (await take(app.worker(null, {}, queueName))).moveToFailed(new Error("no"), "token", false);
      await app.queue.add("next", {});
      const ran: string[] = [];
      await new Promise((resolve) => worker(({ name }) => ran.push(name)).on("completed", resolve));
      expect(ran).toEqual(["next"]);
      expect(await app.queue.getJob(job.id!)).toMatchObject({ failedReason: "a child job failed" });
      expect(await job.getState()).toBe("failed");
    },
  );

  it("an EchoMQ producer gets the result of a job in a lane from a BullMQ worker", async () => {
    const { app, queue } = open("lane");
    app.worker(async ({ name, data }) => ({ name, data }));
    expect(await queue.addAndWait("echo", { n: 1 }, { opts: { lane: "tenant" } })).toEqual({
      name: "echo",
      data: { n: 1 },
    });
  });

  it("a BullMQ worker continues a scheduler whose job an EchoMQ worker ran", async () => {
    const { app, worker } = open("scheduler");
    await app.queue.upsertJobScheduler("hourly", { every: 3_600_000 });
    await new Promise((resolve) => worker(() => 1).on("completed", resolve));
    app.worker(async () => 1);
    await emitted(app.events(), "delayed");
    expect(await app.queue.getJobScheduler("hourly")).toMatchObject({ iterationCount: 2 });
  });

  it("a BullMQ worker feeds getStats", async () => {
    const { app, queue } = open("stats");
    await app.queue.add("good", {});
    await app.queue.add("bad", {}, { attempts: 2 });
    await app.queue.add("bad", {}, { attempts: 2, backoff: 1 });
    const worker = app.worker(async ({ name }) => (name === "bad" ? Promise.reject(new Error("no")) : 1));
    await emitted(worker, "failed", 4);
    await worker.close();
    expect((await queue.getStats()).total).toMatchObject({ completed: 1, failed: 4, dead: 2, wait: { count: 3 } });
  });

  it("a job that has failed on a BullMQ worker counts as retrying", async () => {
    const { app, queue } = open("retrying");
    await app.queue.add("later", {}, { delay: 3_600_000 });
    await app.queue.add("bad", {}, { attempts: 2, backoff: 3_600_000 });
    await emitted(
      app.worker(() => Promise.reject(new Error("no"))),
      "failed",
    );
    expect(await queue.getRetryingCount()).toBe(1);
  });

  it("a BullMQ worker counts stalled jobs in getStats", async () => {
    const { app, queue } = open("stalls");
    await app.queue.add("slow", {});
    await take(app.worker(null, { lockDuration: 1 }));
    const worker = app.worker(async () => 1, { stalledInterval: 10 });
    await emitted(worker, "completed");
    await worker.close();
    expect((await queue.getStats()).names).toMatchObject([{ name: "slow", stalled: 1, completed: 1 }]);
  });

  it("applies overlapping changes of a scheduler in the order of the calls", async () => {
    const backend = open("overlap").app.queue.getBackend();
    const upsert = (name: string) => backend.addJobScheduler("s", Date.UTC(2090, 0), "{}", {}, { name }, {});
    await Promise.all([upsert("a"), upsert("b"), backend.removeJobScheduler("s")]);
    expect(await backend.getCounts(["delayed", "repeat"])).toEqual([0, 0]);
  });

  it("shortens only the job and deduplication IDs that 0.2.0 rejected", async () => {
    const { app, queue } = open("long");
    const fitting = ["x".repeat(252), "€".repeat(84), "{".repeat(84)];
    const ids = [...fitting, ...fitting.map((id) => `${id}y`)];
    const jobs = await app.queue.addBulk(ids.map((jobId) => ({ name: "a", data: {}, opts: { jobId } })));
    expect(jobs.map(({ id }) => id)).toEqual(ids);
    const shortened = expect.stringMatching(/^.{32}~sha256-[0-9a-f]{64}$/);
    const stored = await queue.getJobs("pending");
    expect(stored.map(({ jobId }) => jobId)).toEqual([shortened, shortened, shortened, ...fitting.toReversed()]);
    for (const id of ["d".repeat(256), `%${"d".repeat(249)}`]) {
      await app.queue.add("a", {}, { deduplication: { id } });
      expect(await queue.getDeduplicationJobId(id)).toMatch(/^JOB/);
    }
  });

  it("rejects a bulk with an invalid job ID before adding anything", async () => {
    const { app } = open("invalid");
    const jobs = ["short", "JOB0NgWEfAEJfs"].map((jobId) => ({ name: "a", data: {}, opts: { jobId } }));
    await expect(app.queue.addBulk(jobs)).rejects.toMatchObject({ code: "invalid_job_id" });
    expect(await app.queue.count()).toBe(0);
  });

  it("rejects a priority above the limit without affecting other calls", async () => {
    const { app } = open("priority");
    const job = await app.queue.add("a", {});
    const results = await Promise.allSettled([job.updateData({ step: 2 }), job.changePriority({ priority: 3e6 })]);
    expect(results).toMatchObject([{ status: "fulfilled" }, { reason: { code: "invalid_option" } }]);
    expect(await app.queue.getJob(job.id!)).toMatchObject({ data: { step: 2 }, priority: 0 });
  });

  it("accepts a number as a scheduler ID, as Redis does, without affecting other calls", async () => {
    const { app } = open("numeric");
    const id = 7 as unknown as string;
    const job = await app.queue.upsertJobScheduler(id, { every: 3_600_000 });
    expect(await app.queue.getJob(job.id!)).toMatchObject({ repeatJobKey: "7" });
    const [isRemoved, other] = await Promise.all([app.queue.removeJobScheduler(id), app.queue.add("a", {})]);
    expect([isRemoved, other.name]).toEqual([true, "a"]);
  });
});

it("removes the children in another queue in batches", async () => {
  const app = new Application(createBackend(), { prefix: "batches", connection: connectionTo(server()) });
  onTestFinished(() => app.close());
  const children = Array.from({ length: 200 }, () => ({ name: "leaf", queueName: "other" }));
  const { job } = await app.flows.add({ name: "root", queueName: "main", children });
  await server().command("CONFIG", "RESETSTAT");
  await job.remove();
  const stats = String(await server().command("INFO", "commandstats"));
  expect(Number(/cmdstat_evalsha:calls=(\d+)/.exec(stats)?.[1])).toBeLessThan(30);
  expect(await app.otherQueue("other").count()).toBe(0);
});
