/** Runs `echomq migrate bullmq --rollback`, then uses the result through BullMQ's own Redis backend. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import * as bullmq from "bullmq";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Engine } from "../../../src/core/engine/engine.ts";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import { Queue } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { migrate } from "../../../src/integrations/bullmq/migration/migration.ts";
import type { Problem } from "../../../src/integrations/bullmq/migration/problems.ts";
import { findBackendQueues } from "../../../src/integrations/bullmq/migration/rollback/backend-queue.ts";
import { previewRollback, rollBack } from "../../../src/integrations/bullmq/migration/rollback/rollback.ts";
import { findQueues } from "../../../src/integrations/bullmq/migration/source-queue.ts";
import { type Observer, type Phase, surveyQueues } from "../../../src/integrations/bullmq/migration/survey.ts";
import { Session } from "../../../src/integrations/bullmq/session.ts";
import { connectWithRealClock } from "../../../src/runtime/connection/real-clock.ts";
import { blocksOf } from "../../project/docs/page.ts";
import { root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { until } from "../../support/until.ts";
import { Application, connectionTo, take } from "../bullmq/application.ts";
import { comparable, fill } from "./bullmq-data.ts";

const HOUR = 3_600_000;
const QUEUES = ["main", "parents", "children"];
const ALL = { prefixes: ["bull"], names: [] };
const READS = /GET|EXISTS|SCAN|RANGE|LEN|CARD|COUNT|SCORE|TTL|TIME|KEYS/;
const server = useServer({ tcp: true });

beforeEach(() => server().command("FLUSHALL"));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: root, timeout: 120_000 });
const cli = (...args: string[]) =>
  node("dist/cli/main.js", "migrate", "bullmq", "--from", server().url, "--url", server().url, ...args);

interface RunOptions {
  readonly names?: string[];
  readonly onProgress?: (phase: Phase, jobs: number) => void;
  /** Called before each command. If it throws, the command is not sent. */
  readonly onCommand?: (parts: readonly string[]) => unknown;
}

/** Runs a part of the command in this process, which is much faster and lets a test step in. */
async function run<Result>(
  { onProgress, onCommand }: RunOptions,
  work: (from: Engine, session: Session, observer: Observer) => Promise<Result>,
) {
  const lease = connectWithRealClock(server().url);
  const engine = new Proxy(lease.engine, {
    get(target, name) {
      const value = Reflect.get(target, name) as unknown;
      if (typeof value !== "function") return value;
      if (name !== "command" && name !== "act") return value.bind(target) as unknown;
      return async (...args: unknown[]) => {
        const waiting = onCommand?.(args.flat() as string[]);
        if (waiting instanceof Promise) await waiting;
        return (await value.apply(target, args)) as unknown;
      };
    },
  });
  const session = new Session(() => borrowed(engine), { report: () => undefined });
  const problems: Problem[] = [];
  const observer: Observer = {
    onProblem: (found) => void problems.push(found),
    onProgress: (at, jobs) => onProgress?.(at, jobs),
  };
  try {
    return { ...(await work(engine, session, observer)), problems };
  } finally {
    await session.close(true).catch(() => undefined);
    await lease.release();
  }
}

const forward = (options: RunOptions = {}) =>
  run(options, async (from, session, observer) => {
    const surveys = await surveyQueues(from, (await findQueues(from, ALL)).sources, observer);
    return { outcome: await migrate({ ...observer, from, session, surveys }) };
  });

const back = (options: RunOptions = {}, action = rollBack) =>
  run(options, async (from, session, observer) =>
    action(await findBackendQueues(session, from, { ...ALL, names: options.names ?? [] }), observer),
  );

function open(backend: "redis" | "echomq") {
  const app = new Application(backend === "redis" ? bullmq.createRedisBackend : createBackend(), {
    connection: connectionTo(server()),
  });
  onTestFinished(() => app.close());
  const workers = new Map<string, bullmq.Worker>();
  const next = (name = "main") => {
    workers.set(name, workers.get(name) ?? app.worker(null, {}, name));
    return take(workers.get(name)!) as Promise<bullmq.Job | undefined>;
  };
  /** Completes up to `most` ready jobs. Returns their names, and for a parent its children's results. */
  async function work(most = Number.POSITIVE_INFINITY, names = ["main"]): Promise<string[]> {
    const ran: string[] = [];
    while (ran.length < most) {
      let job: bullmq.Job | undefined;
      for (const name of names) job ??= await next(name);
      if (job === undefined) break;
      const results = Object.values<string>(await job.getChildrenValues()).sort();
      ran.push(results.length === 0 ? job.name : `${job.name}(${results.join()})`);
      await job.moveToCompleted(job.name, "token", false);
    }
    return ran;
  }
  const add = async (names: string, opts: bullmq.JobsOptions = {}) => {
    for (const name of names.split(" ")) await app.queue.add(name, {}, opts);
  };
  const snapshots = () => Promise.all(QUEUES.map((name) => comparable(app.otherQueue(name))));
  return { app, queue: app.queue, next, work, add, snapshots };
}

/** Fills the queues with jobs of every kind through one backend. */
async function fillOn(backend: "redis" | "echomq"): Promise<void> {
  if (backend === "echomq") bullmq.setDefaultBackendFactory(createBackend());
  await fill(bullmq, { connection: connectionTo(server()) }).finally(() =>
    bullmq.setDefaultBackendFactory(bullmq.createRedisBackend),
  );
}

const keys = async (pattern: string) => ((await server().command("KEYS", pattern)) as string[]).sort();
const dump = async (pattern: string) =>
  await Promise.all((await keys(pattern)).map(async (key) => [key, await contentOf(key)]));

/** Even a read can change the order in which the server dumps the fields of a hash. */
async function contentOf(key: string): Promise<unknown> {
  if ((await server().command("TYPE", key)) !== "hash") return await server().command("DUMP", key);
  const fields = ((await server().command("HKEYS", key)) as string[]).sort();
  return [fields, await server().command("HMGET", key, ...fields)];
}

async function expectNothingLeft(): Promise<void> {
  expect([await keys("emq:*:job:*"), await keys("emq:*:de:[^%]*"), await keys("bull:*:echomq:*")]).toEqual([
    [],
    [],
    [],
  ]);
}

describe("after a migration", () => {
  it("previews, moves everything back, does nothing when repeated, and allows another migration", async () => {
    await fillOn("redis");
    await forward();
    const [moved, old] = [open("echomq"), open("redis")];
    expect(await moved.work(2)).toEqual(["lifo", "retried"]);
    await moved.add("added");
    await moved.queue.removeJobScheduler("yearly");
    await moved.queue.removeGlobalConcurrency();
    await moved.app.otherQueue("parents").pause();
    const expected = await moved.snapshots();
    await old.snapshots();

    const stored = await dump("bull:*");
    expect(JSON.parse((await cli("--rollback", "--dry-run", "--json")).stdout)).toMatchObject({
      outcome: "dry-run",
      queues: [
        { queue: "children" },
        { jobs: { waiting: 4 }, schedulers: 1, outdated: 14, kept: 0 },
        { isPaused: true },
      ],
    });
    expect([await dump("bull:*"), await moved.snapshots()]).toEqual([stored, expected]);

    expect((await cli("--rollback")).stdout).toMatch(
      /on BullMQ: outdated jobs deleted 14\n.*Moved \d+ jobs in 3 queues/s,
    );
    expect(await old.snapshots()).toEqual(expected);
    await expectNothingLeft();
    expect((await old.queue.add("twice", {}, { deduplication: { id: "a:{b}" } })).id).toBe(
      await old.queue.getDeduplicationJobId("a:{b}"),
    );
    const running = (await old.next())!;
    expect(await back()).toEqual({ outcome: "already-rolled-back", queues: [], problems: [] });
    await running.moveToCompleted("done", "token", false);
    expect(await old.work()).toEqual(["long", "unique", "added", "high", "raised", "low", "tick"]);
    await old.app.otherQueue("parents").resume();
    await old.queue.removeGlobalRateLimit();

    expect(await forward()).toEqual({ outcome: "migrated", problems: [] });
    expect(await moved.snapshots()).toEqual(await old.snapshots());
  });

  it("finishes on BullMQ the flows that began on EchoMQ, also after the old data was deleted", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    for (const name of ["a", "b"]) {
      const leaves = [1, 2].map((number) => ({ name: `${name}${number}`, queueName: "invoices" }));
      const page = { name: `${name}-page`, queueName: "lines", children: leaves };
      await old.app.flows.add({ name, queueName: "invoices", children: [page] });
    }
    await forward();
    const ran = await moved.work(4, ["lines", "invoices"]);
    const { code } = blocksOf("docs/operate/migrating-from-bullmq.md").find((block) =>
      block.code.includes("obliterate("),
    )!;
    const address = '{ host: "localhost", port: 6379 }';
    expect(code).toContain(address);
    await node("--input-type=module", "-e", code.replace(address, JSON.stringify(connectionTo(server()))));
    expect(await keys("bull:*:*:*")).toEqual([]);

    await expect(back({ names: ["lines"] })).rejects.toMatchObject({ code: "split_flow" });
    expect(await back()).toMatchObject({ outcome: "rolled-back", problems: [] });
    expect([...ran, ...(await old.work(10, ["lines", "invoices"]))].sort()).toEqual(
      ["a", "b"].flatMap((flow) => [
        `${flow}(${flow}-page)`,
        `${flow}-page(${flow}1,${flow}2)`,
        `${flow}1`,
        `${flow}2`,
      ]),
    );
  });

  it("keeps a job that a stray producer added to BullMQ's keys, and drops those that ran on EchoMQ", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await old.add("ran waits", { removeOnComplete: true, timestamp: Date.now() - 1 });
    await forward();
    expect(await moved.work(1)).toEqual(["ran"]);
    await moved.add("added");
    await old.add("stray");
    await expect(forward()).rejects.toMatchObject({
      code: "queue_changed",
      message: expect.stringContaining("--rollback"),
    });
    expect(await back()).toMatchObject({ queues: [{ outdated: 2, kept: 1, renumbered: 1 }], problems: [] });
    expect(await old.work()).toEqual(["stray", "waits", "added"]);
  });

  it("counts each side's jobs once in its progress", async () => {
    await open("redis").add("a b c");
    await forward();
    const done: Record<string, number> = {};
    await back(
      { onProgress: (phase, jobs) => Object.assign(done, { [phase]: (done[phase] ?? 0) + jobs }) },
      previewRollback,
    );
    expect(done).toEqual({ reading: 3, checking: 3 });
  });

  it("understands the marker of release 0.3.0", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await old.add("ran waits", { removeOnComplete: true, timestamp: 1000 });
    await forward();
    await moved.work(1);
    await server().command(
      "HSET",
      "emq:{main}:meta",
      "migration",
      "done b256b93aae4069b6ec9a0fd8d9e45f2d4c34b42c32ece9b02fbb4e16bf74174b",
    );
    // That marker has no time, so only the comparison can tell this job from the originals.
    const onCommand = ([name, key]: readonly string[]) =>
      name === "ZCARD" && key === "bull:main:repeat" && old.add("stray", { jobId: "stray" });
    expect(await back({ onCommand })).toMatchObject({ queues: [{ outdated: 2, kept: 1 }] });
    await old.queue.resume();
    expect(await old.work()).toEqual(["stray", "waits"]);
  });

  it("keeps, reports and pauses what may have run on EchoMQ, if an old worker has changed the originals", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await old.add("old-ran");
    await old.add("unknown", { removeOnComplete: true });
    await old.add("new-ran waits");
    await forward();
    await old.work(1);
    await (await moved.queue.getJob("1"))!.changePriority({ priority: 1 });
    expect(await moved.work(2)).toEqual(["unknown", "new-ran"]);
    const found = { queues: [{ isPaused: true, outdated: 2, kept: 2 }] };
    expect(await back({}, previewRollback)).toMatchObject({ ...found, problems: [{ kind: "job", id: "2" }] });
    expect(await back()).toMatchObject({ ...found, problems: [{ kind: "job", id: "2" }, { id: "paused" }] });
    expect(await old.work()).toEqual([]);
    await old.queue.resume();
    expect(await old.work()).toEqual(["unknown", "waits"]);
    await expectNothingLeft();
  });

  it.each([false, true])(
    "reports and pauses the copies of jobs that an old worker has run and removed (interrupted: %s)",
    async (isInterrupted) => {
      const [moved, old] = [open("echomq"), open("redis")];
      const opts = { removeOnComplete: true, timestamp: Date.now() - 1000 };
      await old.add("charged", opts);
      await old.add("reused", { ...opts, jobId: "order" });
      await old.add("waits", opts);
      await old.queue.upsertJobScheduler("yearly", { pattern: "0 0 1 7 *" });
      await forward();
      await moved.add("added");
      expect(await old.work(2)).toEqual(["charged", "reused"]);
      await old.add("again", { jobId: "order", delay: HOUR });
      await old.queue.upsertJobScheduler("yearly", { pattern: "0 0 1 8 *" });
      const jobs = ["1", "order"].map((id) => ({ id, reason: expect.stringContaining("may have run on BullMQ") }));
      const queues = [{ isPaused: true }];
      expect(await back({}, previewRollback)).toMatchObject({ queues, problems: jobs });
      const onProgress = (phase: Phase) => {
        if (phase === "copying") throw new Error("interrupted");
      };
      if (isInterrupted) await expect(back({ onProgress })).rejects.toThrow("interrupted");
      expect(await back()).toMatchObject({ queues, problems: [...(isInterrupted ? [] : jobs), { id: "paused" }] });
      expect(await old.work()).toEqual([]);
      expect((await old.queue.getWaiting()).map(({ name }) => name)).toEqual(["charged", "reused", "waits", "added"]);
    },
  );

  it("keeps the originals if the migration did not finish", async () => {
    await fillOn("redis");
    const old = open("redis");
    const expected = await old.snapshots();
    const onProgress = (phase: Phase) => {
      if (phase === "linking") throw new Error("interrupted");
    };
    await expect(forward({ onProgress })).rejects.toThrow("interrupted");
    await open("echomq").add("early", { jobId: "early" });
    expect(await back()).toMatchObject({ outcome: "rolled-back", problems: [] });
    expect(await old.queue.remove("early")).toBe(1);
    expect(await old.snapshots()).toEqual(expected);
    await expectNothingLeft();
  });
});

describe("if the old version has run again after an unfinished migration", () => {
  async function interrupt(): Promise<void> {
    const onProgress = (phase: Phase) => {
      if (phase === "comparing") throw new Error("interrupted");
    };
    await expect(forward({ onProgress })).rejects.toThrow("interrupted");
  }

  it("the next migration starts again", async () => {
    await fillOn("redis");
    const [old, moved] = [open("redis"), open("echomq")];
    await old.queue.upsertJobScheduler("dropped", { pattern: "0 0 1 1 *" });
    await old.add("once", { deduplication: { id: "dropped", ttl: HOUR } });
    await interrupt();
    await old.queue.removeJobScheduler("dropped");
    await old.queue.removeDeduplicationKey("dropped");
    await old.queue.removeGlobalConcurrency();
    await old.app.otherQueue("children").add("late", {});
    expect(await forward()).toEqual({ outcome: "migrated", problems: [] });
    expect(await moved.snapshots()).toEqual(await old.snapshots());
    expect([await moved.queue.getDeduplicationJobId("dropped"), await keys("{emq}:copying:*")]).toEqual([null, []]);
  });

  it.each([false, true])("a rollback keeps new jobs and repeats none (migration retried: %s)", async (retries) => {
    const old = open("redis");
    await old.add("ran waits", { removeOnComplete: true });
    await interrupt();
    await old.work(1);
    await open("echomq").add("early");
    if (retries) await expect(forward()).rejects.toMatchObject({ code: "queue_changed" });
    expect(await back()).toMatchObject({ problems: [] });
    expect([await old.work(), await keys("{emq}:copying:*")]).toEqual([["waits", "early"], []]);
  });

  it("a rollback restores the copies if BullMQ has lost the whole queue", async () => {
    const old = open("redis");
    await old.add("only");
    await interrupt();
    await old.queue.obliterate();
    await back();
    expect(await old.work()).toEqual(["only"]);
  });
});

describe("after a switch without a copy", () => {
  it("moves jobs of every kind to an empty BullMQ", async () => {
    await fillOn("echomq");
    const expected = await open("echomq").snapshots();
    expect(await back()).toMatchObject({ outcome: "rolled-back", problems: [] });
    const old = open("redis");
    expect(await old.snapshots()).toEqual(expected);
    await expectNothingLeft();
    await (await old.app.otherQueue("children").getJob("of-blocked"))!.retry();
    await old.work(2, ["children"]);
    expect((await old.app.otherQueue("parents").getWaitingChildren()).map(({ name }) => name)).toEqual(["root"]);
  });

  it("keeps BullMQ's live jobs and schedulers, and gives new IDs to EchoMQ's jobs and their flows", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await old.add("old1 old2");
    await old.add("old3", { delay: HOUR });
    await old.add("old-custom", { jobId: "custom" });
    await old.queue.upsertJobScheduler("only-old", { pattern: "0 0 1 7 *" });
    await old.queue.upsertJobScheduler("both", { pattern: "0 0 1 8 *" });
    await old.queue.upsertJobScheduler("same", { pattern: "0 0 1 9 *" });
    await old.queue.setGlobalConcurrency(5);
    await old.add("old-first", { jobId: "first" });
    await moved.add("new1", { jobId: "first", deduplication: { id: "key" } });
    const children = [{ name: "child", queueName: "main", opts: { jobId: "child" } }];
    await moved.app.flows.add({ name: "parent", queueName: "main", opts: { jobId: "custom" }, children });
    await moved.queue.upsertJobScheduler("both", { pattern: "0 0 1 10 *" });
    await moved.queue.upsertJobScheduler("same", { pattern: "0 0 1 9 *" });

    const { stderr } = await cli("--rollback", "--dry-run");
    expect(stderr).toContain("job custom: each side has a different job with this ID");
    expect(stderr).toContain("job 3: only BullMQ has it");
    expect(stderr).toContain("scheduler both: EchoMQ's version replaces");
    expect(stderr).toContain("scheduler only-old: BullMQ's version stays");
    expect(JSON.parse((await cli("--rollback", "--json")).stdout)).toMatchObject({
      queues: [{ outdated: 2, kept: 6, renumbered: 2 }],
      problems: [],
      notes: expect.arrayContaining([
        expect.objectContaining({ id: "custom", reason: expect.stringMatching(/^it gets the ID \d+$/) }),
      ]),
    });
    const schedulers = await old.queue.getJobSchedulers(0, -1, true);
    expect(Object.fromEntries(schedulers.map(({ key, pattern }) => [key, pattern]))).toEqual({
      "only-old": "0 0 1 7 *",
      same: "0 0 1 9 *",
      both: "0 0 1 10 *",
    });
    expect((await old.queue.getDelayed()).map(({ id }) => id!).sort()).toEqual(
      ["3", ...schedulers.map(({ key, next }) => `repeat:${key}:${next}`)].sort(),
    );
    expect((await old.queue.getJob((await old.queue.getDeduplicationJobId("key"))!))!.name).toBe("new1");
    expect(await old.queue.getGlobalConcurrency()).toBe(5);
    expect(await old.work()).toEqual(["old1", "old2", "old-custom", "old-first", "new1", "child", "parent(child)"]);
    expect(await old.queue.getDeduplicationJobId("key")).toBeNull();
    await old.add("next");
    expect(await old.work()).toEqual(["next"]);
  });
});

describe("a scheduler's run", () => {
  it("happens once if it is due but has not started, and the schedule goes on", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const dueAt = new Date(Date.now() + 2000);
    const pattern = `${dueAt.getUTCSeconds()} ${dueAt.getUTCMinutes()} ${dueAt.getUTCHours()} * * *`;
    // On a slow machine, the pattern alone could give tomorrow's run.
    const strategy = { repeatStrategy: () => dueAt.setUTCMilliseconds(0) };
    const options = { connection: connectionTo(server()), settings: strategy };
    await moved.app
      .own(new bullmq.Queue("main", options, createBackend()))
      .upsertJobScheduler("daily", { pattern, tz: "UTC" });
    await until(() => Date.now() > dueAt.getTime());
    expect(await back()).toMatchObject({ problems: [] });
    expect([await old.work(), await moved.work()]).toEqual([["daily"], []]);
    expect(await old.queue.getJobScheduler("daily")).toMatchObject({ next: dueAt.getTime() + 24 * HOUR });
  });

  it("happens once if it is waiting, and limits and ends stay in force", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await moved.queue.upsertJobScheduler("once", { every: HOUR, limit: 1 });
    expect(await moved.work()).toEqual(["once"]);
    await moved.queue.upsertJobScheduler("last", { every: HOUR, limit: 1 });
    await moved.queue.upsertJobScheduler("hourly", { every: HOUR });
    const { next } = (await moved.queue.getJobScheduler("hourly"))!;
    expect(await back()).toMatchObject({ problems: [] });
    expect([await old.work(), await moved.work()]).toEqual([["last", "hourly"], []]);
    expect((await old.queue.getDelayed()).map(({ id }) => id)).toEqual([`repeat:hourly:${next! + HOUR}`]);
    expect(await moved.queue.getJobSchedulers()).toEqual([]);
  });

  it("is reported if it is overdue on BullMQ, and EchoMQ has run that scheduler since", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const { id } = await old.queue.upsertJobScheduler("ran", { every: HOUR });
    await old.queue.upsertJobScheduler("missed", { every: HOUR });
    await moved.queue.upsertJobScheduler("ran", { every: HOUR }, { opts: { removeOnComplete: true } });
    await moved.queue.upsertJobScheduler("missed", { every: HOUR, startDate: Date.now() + HOUR });
    expect(await moved.work()).toEqual(["ran"]);
    const expected = { queues: [{ kept: 2, isPaused: true }] };
    expect(await back({}, previewRollback)).toMatchObject({ ...expected, problems: [{ id }] });
    expect(await back()).toMatchObject({ ...expected, problems: [{ id }, { id: "paused" }] });
    await old.queue.remove(id!);
    await old.queue.resume();
    expect([await old.work(), await old.queue.getDelayedCount()]).toEqual([["missed"], 2]);
  });
});

describe("a rollback", () => {
  it("keeps the order of more jobs, children and schedulers than fit in a page", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const numbers = Array.from({ length: 520 }, (_, number) => number);
    const timestamp = Date.now();
    for (const opts of [{}, { priority: 3 }, { delay: HOUR, timestamp }])
      await old.queue.addBulk(numbers.map((data) => ({ name: "job", data, opts })));
    const children = numbers.map((data) => ({ name: "child", queueName: "children", data }));
    const { job: parent } = await old.app.flows.add({ name: "parent", queueName: "parents", children });
    const schedulers = old.app.otherQueue("schedulers");
    await Promise.all(numbers.map((id) => schedulers.upsertJobScheduler(`s${id}`, { every: HOUR })));
    await forward();
    await moved.work(2, ["children"]);
    expect(await back()).toMatchObject({ problems: [] });
    for (const state of ["waiting", "prioritized", "delayed"] as const)
      expect((await old.queue.getJobs(state, 0, -1, true)).map(({ data }) => data as number)).toEqual(numbers);
    expect(await parent.getDependenciesCount()).toMatchObject({ processed: 2, unprocessed: 518 });
    expect([await schedulers.getJobSchedulersCount(), await schedulers.count()]).toEqual([520, 520]);
    expect(await keys("emq:*:series*")).toEqual([]);
    await expectNothingLeft();
  });

  it("stops while either side has an active job, and puts a crashed worker's job first", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await old.add("old");
    const running = (await old.next())!;
    await moved.add("crashed waits");
    await expect(back()).rejects.toMatchObject({ code: "jobs_active" });
    await running.moveToCompleted(1, "token", false);
    const crashed = (await moved.next())!;
    await expect(back()).rejects.toMatchObject({ code: "jobs_active" });
    expect([await old.queue.isPaused(), await moved.queue.isPaused()]).toEqual([false, false]);
    await crashed.extendLock("token", 1);
    await until(async () => (await back().catch(() => undefined)) !== undefined);
    expect(await old.work()).toEqual(["crashed", "waits"]);
  });

  it("gives a new ID to a job whose ID names one of BullMQ's own keys", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const ids = ["wait", "completed", "delayed", "id", "events", "marker", "stalled"];
    // Current releases of BullMQ reject these IDs, but earlier ones add them.
    const validation = vi.spyOn(bullmq.Job.prototype as unknown as { validateOptions(): void }, "validateOptions");
    onTestFinished(() => validation.mockRestore());
    validation.mockReturnValue();
    for (const jobId of ids) await moved.add(jobId, { jobId });
    validation.mockRestore();
    await moved.add("later", { delay: HOUR });
    expect(await back()).toMatchObject({ queues: [{ renumbered: ids.length }], problems: [] });
    expect([await old.work(), await old.queue.getDelayedCount()]).toEqual([ids, 1]);
  });

  it("reports the queues of other prefixes, unless the prefix was chosen", async () => {
    const moved = open("echomq");
    const options = { connection: connectionTo(server()), prefix: "app" };
    await moved.app.own(new bullmq.Queue("other", options, createBackend())).add("left", {});
    await moved.add("moves");
    await expect(cli("--rollback")).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining("app:other: setting prefix: its jobs stay on EchoMQ"),
    });
    await expect(cli("--rollback", "--prefix", "bull")).resolves.toBeDefined();
    expect(await open("redis").work()).toEqual(["moves"]);
  });

  it("moves a job that keepLastIfActive holds back", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const deduplication = { id: "key", keepLastIfActive: true };
    await moved.add("crashed", { deduplication });
    const crashed = (await moved.next())!;
    await moved.add("held", { deduplication });
    await crashed.extendLock("token", 1);
    await until(async () => (await back().catch(() => undefined)) !== undefined);
    expect(await old.work()).toEqual(["crashed", "held"]);
    await expectNothingLeft();
  });

  it("reports and leaves what EchoMQ's own API added, and ignores its queues", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const [shared, own] = ["main", "own"].map((name) => moved.app.own(new Queue(name, { connection: server().url })));
    await moved.add("bull");
    const { id } = await shared!.add("plain", {});
    await shared!.add("in-lane", {}, { lane: "a" });
    await shared!.upsertJobScheduler("yearly", { pattern: "0 0 1 7 *" });
    await own!.add("other", {});
    expect(await back()).toMatchObject({
      queues: [{ queue: "main", jobs: { waiting: 1 } }],
      problems: [{ id }, { id: "jobs in lanes" }, { id: "EchoMQ schedulers" }],
    });
    expect([await old.work(), await shared!.count(), await own!.count()]).toEqual([["bull"], 2, 1]);
    expect(await shared!.isPaused()).toBe(false);
    await expect(back({ names: ["own"] })).rejects.toMatchObject({ code: "queue_absent" });
  });

  it("leaves a job that a producer adds or changes meanwhile, and moves it in the next run", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await moved.add("plain");
    await moved.add("changed", { jobId: "changed" });
    const onCommand = (parts: readonly string[]) =>
      parts.some((part) => part.includes('"removing"')) &&
      moved
        .add("late", { jobId: "late" })
        .then(async () => await (await moved.queue.getJob("changed"))!.updateData("new"));
    expect(await back({ onCommand })).toMatchObject({ problems: [{ id: "changed" }, { id: "late" }] });
    expect(await back()).toMatchObject({ problems: [] });
    expect((await old.queue.getWaiting()).map(({ name, data }) => [name, data as unknown])).toEqual([
      ["plain", {}],
      ["changed", {}],
      ["changed", "new"],
      ["late", {}],
    ]);
  });

  it("stops when a second command takes over", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    await moved.add("a b");
    const onCommand = (parts: readonly string[]) => parts[0] === "HSETNX" && back();
    await expect(back({ onCommand })).rejects.toMatchObject({ code: "queue_changed" });
    await back();
    expect(await old.work()).toEqual(["a", "b"]);
  });

  it("can be cut off before any write, and gives the same result when it is run again", async () => {
    const [moved, old] = [open("echomq"), open("redis")];
    const isWrite = ([name = "", ...args]: readonly string[]) =>
      name === "EDIT" ? args.includes("remove") || args.includes("series") : !READS.test(name);
    for (let allowed = 0, isCut = true; isCut; allowed++) {
      await server().command("FLUSHALL");
      await old.add("ran waits", { removeOnComplete: true, timestamp: 1000 });
      await old.queue.upsertJobScheduler("hourly", { every: HOUR }, { opts: { priority: 1 } });
      await forward();
      await moved.work(1);
      await old.add("stray", { jobId: "parent", timestamp: Date.now() + HOUR });
      const children = [{ name: "child", queueName: "children" }];
      await moved.app.flows.add({ name: "parent", queueName: "main", opts: { jobId: "parent" }, children });
      let writes = 0;
      const onCommand = (parts: readonly string[]) => {
        if (writes > allowed || (isWrite(parts) && ++writes > allowed)) throw new Error("cut off");
      };
      await back({ onCommand }).catch((error: Error) => expect(error.message).toBe("cut off"));
      isCut = writes > allowed;
      if (await server().command("HEXISTS", "emq:{main}:meta", "rollback"))
        await expect(forward()).rejects.toThrow("has not finished");
      expect(await back(), `after ${allowed} writes`).toMatchObject({ problems: [] });
      const ran = await old.work(10, ["main", "children"]);
      expect(ran, `after ${allowed} writes`).toEqual(["stray", "waits", "hourly", "child", "parent(child)"]);
      expect(await old.queue.getJobScheduler("hourly")).toMatchObject({ iterationCount: 2 });
      await expectNothingLeft();
      expect(isCut || allowed > 50).toBe(true);
    }
  });
});
