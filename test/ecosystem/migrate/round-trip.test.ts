/** The main paths of a migration and its rollback, in this process. The long files beside it have the rare ones. */

import * as bullmq from "bullmq";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { createBackend, migrateFromBullMQ } from "../../../src/integrations/bullmq/index.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { useServer } from "../../support/server/use-server.ts";
import { run, runJson } from "../../unit/cli/run.ts";
import { Application, connectionTo, take } from "../bullmq/application.ts";
import { comparable, fill } from "./bullmq-data.ts";

const server = useServer({ tcp: true });

beforeEach(() => server().command("FLUSHALL"));

const command = (flags: string[]) => ["migrate", "bullmq", "--from", server().url, "--url", server().url, ...flags];
const migrate = (...flags: string[]) => run(command(flags), { skipsRedraws: true });
const report = async (...flags: string[]) => (await runJson(command(flags))).json;

function open(factory: bullmq.BackendFactory, prefix = "bull"): Application {
  const app = new Application(factory, { connection: connectionTo(server()), prefix });
  onTestFinished(() => app.close());
  return app;
}

const setup = () => ({ old: open(bullmq.createRedisBackend), moved: open(createBackend()) });

const snapshots = (app: Application) =>
  Promise.all(["main", "parents", "children"].map((name) => comparable(app.otherQueue(name))));

async function add({ queue }: Application, names: string, options: bullmq.JobsOptions = {}): Promise<void> {
  for (const name of names.split(" ")) await queue.add(name, {}, options);
}

/** Completes up to `most` ready jobs, and returns their names. */
async function work(app: Application, most = Number.POSITIVE_INFINITY): Promise<string[]> {
  const worker = app.worker();
  const names: string[] = [];
  while (names.length < most) {
    const job = (await take(worker)) as bullmq.Job | undefined;
    if (job === undefined) break;
    names.push(job.name);
    await job.moveToCompleted("done", "token", false);
  }
  await worker.close();
  return names;
}

it("takes jobs of every kind to EchoMQ and back, and each runs once", { tags: "slow" }, async () => {
  const { old, moved } = setup();
  await fill(bullmq, { connection: connectionTo(server()) });
  expect(await migrate()).toMatchInlineSnapshot(`
    {
      "code": 0,
      "err": "",
      "out": "comparing: 28 of 28 jobs
    bull:children -> children  waiting 1, failed 5, completed 1
    bull:main -> main  waiting 5, prioritized 4, delayed 3, failed 1, completed 1, schedulers 2, deduplication keys 2
    bull:parents -> parents  waiting 4, waiting-children 3
    Copied 28 jobs in 3 queues. The copies match the source.
    ",
    }
  `);
  expect(await snapshots(moved)).toEqual(await snapshots(old));

  expect(await work(moved, 2)).toEqual(["lifo", "retried"]);
  await add(moved, "added");
  await moved.queue.removeJobScheduler("yearly");
  await moved.queue.removeGlobalConcurrency();
  await moved.otherQueue("parents").pause();
  const expected = await snapshots(moved);
  expect(await migrate("--rollback")).toMatchInlineSnapshot(`
    {
      "code": 0,
      "err": "note: bull:main: scheduler hourly: EchoMQ's version replaces BullMQ's
    note: bull:main: setting concurrency: it changes from 7 to none
    ",
      "out": "removing: 28 of 28 jobs
    children -> bull:children  waiting 1, failed 5, completed 1
      on BullMQ: outdated jobs deleted 7
    main -> bull:main  waiting 4, prioritized 4, delayed 2, failed 1, completed 3, schedulers 1, deduplication keys 2
      on BullMQ: outdated jobs deleted 14
    parents -> bull:parents  waiting 4, waiting-children 3 (paused)
      on BullMQ: outdated jobs deleted 7
    Moved 28 jobs in 3 queues back to BullMQ.
    ",
    }
  `);
  expect(await snapshots(old)).toEqual(expected);
  expect(await server().command("PTTL", "bull:main:de:timed")).toBeGreaterThan(0);
  for (const pattern of ["emq:*:job:*", "emq:*:de:[^%]*", "emq:*:series*", "bull:*:echomq:*", "{emq}:migrat*"])
    expect(await server().command("KEYS", pattern)).toEqual([]);
  expect(await report("--rollback")).toMatchObject({ outcome: "already-rolled-back" });
  expect(await work(old)).toEqual(["custom", "long", "unique", "added", "high", "raised", "low", "tick"]);
});

it("writes nothing in a dry run, and reports unreadable jobs and other prefixes", async () => {
  const old = open(bullmq.createRedisBackend);
  await add(old, "damaged missing good");
  await add(open(bullmq.createRedisBackend, "shop"), "other");
  await server().command("HSET", "bull:main:1", "data", "{");
  await server().command("DEL", "bull:main:2");
  expect(await migrate("--dry-run")).toMatchInlineSnapshot(`
    {
      "code": 1,
      "err": "shop:main: setting prefix: the queue is not copied (unfinished jobs: 1, schedulers: 0), because it has another prefix. Select its prefix, or all prefixes
    bull:main: job 1: its data field is not valid JSON
    bull:main: job 2: its hash is missing or incomplete
    ",
      "out": "reading: 1 of 3 jobs
    bull:main -> main  waiting 1
    Would copy one job in one queue. Nothing was written.
    Problems: 3, listed above.
    ",
    }
  `);
  const queues = [{ source: "bull:main" }, { source: "shop:main" }];
  expect(await report("--dry-run", "--all-prefixes")).toMatchObject({ queues });
  expect(await server().command("KEYS", "*emq*")).toEqual([]);
});

it("rejects an unknown queue, half of a flow, a target with jobs and a source with a worker", async () => {
  const { old, moved } = setup();
  await old.flows.add({ name: "parent", queueName: "main", children: [{ name: "child", queueName: "other" }] });
  await add(moved, "mine");
  expect(await report("mian")).toMatchObject({ error: { code: "queue_absent" } });
  expect(await report("other")).toMatchObject({ error: { code: "split_flow" } });
  expect(await report()).toMatchObject({ error: { code: "queue_not_empty" } });
  await old.worker(null, { name: "idle" }).waitUntilReady();
  expect(await report()).toMatchObject({ error: { code: "jobs_active" } });
  await take(moved.worker());
  expect(await report("--rollback")).toMatchObject({ error: { code: "jobs_active" } });
});

it("copies only at the first startup, and a rollback keeps the job of a stray producer", { tags: "slow" }, async () => {
  const { old, moved } = setup();
  const start = () =>
    migrateFromBullMQ({ from: connectionTo(server()), queues: ["main"], logger: new RecordingLogger() });
  await add(old, "ran waits", { removeOnComplete: true, timestamp: 1000 });
  expect(await start()).toMatchObject({ queues: [{ jobs: { waiting: 2 } }], problems: [], notes: [] });
  expect(await work(moved, 1)).toEqual(["ran"]);
  expect(await start()).toEqual({ queues: [], problems: [], notes: [] });
  expect(await report()).toMatchObject({ outcome: "already-migrated" });

  await add(moved, "added");
  await add(old, "stray");
  expect(await start()).toMatchObject({ queues: [], problems: [{ queue: "bull:main", id: "jobs" }] });
  expect(await report()).toMatchObject({ error: { code: "queue_changed" } });
  expect(await report("--rollback")).toMatchObject({ queues: [{ outdated: 2, kept: 1, renumbered: 1 }], problems: [] });
  expect(await work(old)).toEqual(["stray", "waits", "added"]);
});

it("pauses the queue in a rollback if a job may have run on the other side", async () => {
  const { old, moved } = setup();
  await add(old, "old-ran");
  await add(old, "unknown", { removeOnComplete: true });
  await add(old, "new-ran waits");
  await migrate();
  await work(old, 1);
  await (await moved.queue.getJob("1"))!.changePriority({ priority: 1 });
  expect(await work(moved, 2)).toEqual(["unknown", "new-ran"]);
  const queues = [{ isPaused: true, outdated: 2, kept: 2 }];
  expect(await report("--rollback", "--dry-run")).toMatchObject({ queues, problems: [{ id: "2" }] });
  expect(await report("--rollback")).toMatchObject({ queues, problems: [{ id: "2" }, { id: "paused" }] });
  expect(await old.queue.isPaused()).toBe(true);
  await old.queue.resume();
  expect(await work(old)).toEqual(["unknown", "waits"]);
});

it("keeps both of two jobs in a rollback that share an ID and a timestamp, but not their name or data", async () => {
  const { old, moved } = setup();
  const options = (jobId: string) => ({ jobId, timestamp: 1000 });
  for (const id of ["name", "data"]) await add(old, "copied", options(id));
  await migrate();
  await old.queue.drain();
  await old.queue.add("renamed", {}, options("name"));
  await old.queue.add("copied", { other: true }, options("data"));
  expect(await moved.queue.count()).toBe(2);
  expect(await report("--rollback")).toMatchObject({ queues: [{ outdated: 0, kept: 2, renumbered: 2 }] });
  expect(await old.queue.count()).toBe(4);
});

it("turns a repeatable job of BullMQ 5 into a scheduler with its data and limit", async () => {
  const { old, moved } = setup();
  const repeat = { pattern: "0 0 1 7 *", tz: "Asia/Tokyo", limit: 3 };
  await old.queue.upsertJobScheduler("yearly", repeat, { name: "report", data: { to: "ada" } });
  // A repeatable job keeps these only in its next run.
  await server().command("HDEL", "bull:main:repeat:yearly", "ic", "data", "limit");
  expect(await report()).toMatchObject({ outcome: "migrated", problems: [], notes: [{ id: "yearly" }] });
  const template = { data: { to: "ada" } };
  expect(await moved.queue.getJobScheduler("yearly")).toMatchObject({ ...repeat, iterationCount: 1, template });
});

it("after a switch without a copy, does not claim to remove BullMQ's job, and rolls back beside it", async () => {
  const { old, moved } = setup();
  await add(old, "old", { jobId: "custom" });
  expect(await moved.queue.remove("custom")).toBe(0);
  const children = [{ name: "child", queueName: "main" }];
  await moved.flows.add({ name: "parent", queueName: "main", opts: { jobId: "custom" }, children });
  expect(await report("--rollback")).toMatchObject({ queues: [{ kept: 1, renumbered: 1 }], problems: [] });
  expect(await work(old)).toEqual(["old", "child", "parent"]);
});

it.each([{ to: "memory:" }, { queues: [] }, { prefixes: "bull" }])("rejects %j at startup", async (options) => {
  const starting = migrateFromBullMQ({ from: server().url, ...(options as object) });
  await expect(starting).rejects.toMatchObject({ code: "invalid_option" });
});
