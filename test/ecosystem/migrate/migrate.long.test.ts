/** Runs `echomq migrate bullmq` on data from BullMQ 5 and 6, then uses the result through the backend. */

import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import * as bullmq6 from "bullmq";
import { beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { Worker } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { queueNameOf } from "../../../src/integrations/bullmq/names.ts";
import { bytesOf } from "../../../src/protocol/bytes.ts";
import { readText } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { Application, connectionTo, emitted, take } from "../bullmq/application.ts";
import { fill, snapshot } from "./bullmq-data.ts";

vi.setConfig({ testTimeout: 120_000 });

const MAIN = join(import.meta.dirname, "../../../dist/cli/main.js");
const OLD = join(import.meta.dirname, "bullmq5");
const bullmq5 = () => createRequire(join(OLD, "package.json"))("bullmq") as typeof bullmq6;
const source = useServer({ tcp: true });
const target = useServer({ tcp: true });

beforeAll(async () => {
  installPackages(OLD);
  // Every migration in this file logs in as a user who cannot write to the source.
  await source().command("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read", "+@connection", "+info");
}, 300_000);

beforeEach(async () => {
  await Promise.all([source().command("FLUSHALL"), target().command("FLUSHALL")]);
});

function cli(...args: string[]) {
  let kill = () => false;
  const ended = new Promise<{ code: unknown; out: string; error: string }>((resolve) => {
    const child = execFile(
      process.execPath,
      [MAIN, ...args],
      { env: { ECHOMQ_URL: target().url } },
      (failure, out, error) => resolve({ code: failure?.signal ?? failure?.code ?? 0, out, error }),
    );
    kill = () => child.kill("SIGKILL");
  });
  onTestFinished(() => void kill());
  return Object.assign(ended, { kill });
}

const migrate = (...args: string[]) =>
  cli("migrate", "bullmq", "--from", `redis://reader:secret@127.0.0.1:${source().port}`, ...args);

const rollBack = (...args: string[]) => cli("migrate", "bullmq", "--rollback", "--from", source().url, ...args);

async function report(...args: string[]) {
  const { code, out } = await migrate("--json", ...args);
  return { code, ...(JSON.parse(out) as { problems: { id: string }[]; error: { code: string } }) };
}

/** BullMQ 6 on the source, or on the EchoMQ backend at `url`. */
function open(url?: string, prefix = "bull"): Application {
  const factory = url === undefined ? bullmq6.getDefaultBackendFactory() : createBackend({ connection: url });
  const application = new Application(factory, { connection: connectionTo(source()), prefix });
  onTestFinished(() => application.close());
  return application;
}

function folderUrl(): string {
  const folder = tempFolder();
  return `file:${folder}`;
}

it.each([
  { version: 5, prefix: "bull", into: "another server", urlOf: () => target().url },
  { version: 6, prefix: "{shop}", into: "the same server", urlOf: () => source().url },
  { version: 6, prefix: "bull", into: "a folder", urlOf: folderUrl },
])("copies BullMQ $version into $into, where the jobs then run", async ({ version, prefix, urlOf }) => {
  const url = urlOf();
  await fill(version === 6 ? bullmq6 : bullmq5(), {
    connection: connectionTo(source()),
    prefix,
  });
  expect(await report("--url", url, "--prefix", prefix)).toEqual({
    code: 0,
    outcome: "migrated",
    problems: [],
    problemCount: 0,
    notes: [],
    noteCount: 0,
    queues: expect.any(Array),
  });
  for (const name of ["main", "parents", "children"]) {
    const doctor = await cli("doctor", queueNameOf(`${prefix}:${name}`), "--url", url);
    expect.soft(doctor.code, doctor.out + doctor.error).toBe(0);
  }
  const [before, after] = [open(undefined, prefix), open(url, prefix)];
  for (const name of ["main", "parents", "children"]) {
    expect.soft(await snapshot(after.otherQueue(name))).toEqual(await snapshot(before.otherQueue(name)));
  }
  for (const opts of [{}, { deduplication: { id: "timed" } }, { deduplication: { id: "a:{b}" } }]) {
    expect((await after.queue.add("new", {}, opts)).id).toBe((await before.queue.add("new", {}, opts)).id);
  }

  const ran: string[] = [];
  const worker = after.worker(async ({ name }) => {
    ran.push(name);
    if (name === "retried") throw new Error("again");
  });
  await emitted(worker, "completed", 9);
  expect(ran).toEqual(["lifo", "retried", "custom", "long", "unique", "new", "high", "raised", "low", "tick"]);
  expect(await after.queue.getJobState("retried")).toBe("failed");
  expect(await after.queue.getDeduplicationJobId("a:{b}")).toBeNull();
  expect(await after.queue.getJobScheduler("hourly")).toMatchObject({ iterationCount: 2 });

  await (await after.otherQueue("children").getJob("of-blocked"))!.retry();
  after.worker(async ({ name }) => name, {}, "children");
  const parentWorker = after.worker(
    async (job) =>
      Object.values<string>(await job.getChildrenValues())
        .sort()
        .join(),
    {},
    "parents",
  );
  await Promise.all([emitted(parentWorker, "completed", 6), emitted(parentWorker, "failed")]);
  const parents = after.otherQueue("parents");
  expect((await parents.getJob("root"))!.returnvalue).toBe("kept,open,removed");
  expect(await parents.getJobState("failParentOnFailure")).toBe("failed");
});

it("stops while a job is active or a worker is connected, and then copies that job first", async () => {
  const before = open();
  await before.queue.addBulk(["first", "second"].map((name) => ({ name, data: {} })));
  const worker = before.worker();
  await take(worker);
  await before.queue.pause();
  expect(await report()).toMatchObject({
    code: 1,
    error: { code: "jobs_active", message: expect.stringContaining("worker.close()") },
  });
  expect(await target().command("KEYS", "emq:*")).toEqual([]);
  await source().command("DEL", "bull:main:1:lock");
  // The idle worker would run the originals after the copy.
  expect(await report()).toMatchObject({ code: 1, error: { code: "jobs_active" } });
  await worker.close(true);
  const { out, error } = await migrate();
  expect(out).toContain("bull:main -> main  waiting 2 (paused)");
  expect(error).toContain("note: bull:main: job 1: its worker has stopped");
  const { queue } = open(target().url);
  expect((await queue.getWaiting()).map(({ name }) => name)).toEqual(["first", "second"]);
  expect(await queue.isPaused()).toBe(true);
});

it("reports unreadable jobs by ID in a dry run and a real one, and never copies twice", async () => {
  const { queue } = open();
  await queue.addBulk(["json", "missing", "type", "good"].map((jobId) => ({ name: "job", data: {}, opts: { jobId } })));
  await source().command("HSET", "bull:main:json", "data", "{");
  await source().command("DEL", "bull:main:missing");
  await source().command("SET", "bull:main:type", "text");
  const dry = await report("--dry-run");
  expect(dry).toMatchObject({ code: 1, outcome: "dry-run", queues: [{ jobs: { waiting: 1 } }] });
  expect(new Set(dry.problems.map(({ id }) => id))).toEqual(new Set(["json", "missing", "type"]));
  expect(await target().command("DBSIZE")).toBe(0);
  expect(await migrate()).toMatchObject({
    code: 1,
    error: expect.stringContaining("job json: its data field is not valid JSON"),
  });
  const after = open(target().url).queue;
  await (await after.getJob("good"))!.remove();
  expect(await report()).toMatchObject({ outcome: "already-migrated" });
  expect(await after.count()).toBe(0);
  await queue.add("late", {});
  expect(await report()).toMatchObject({ code: 1, error: { code: "queue_changed" } });
  // The rollback deletes the original of the removed job, and keeps the new and the unreadable ones.
  expect(await rollBack()).toMatchObject({ code: 0 });
  expect(await report()).toMatchObject({ outcome: "migrated", problemCount: 3, queues: [{ jobs: { waiting: 1 } }] });
  expect((await after.getWaiting()).map(({ name }) => name)).toEqual(["late"]);
});

it("turns BullMQ 5's repeatable jobs into schedulers that keep their data, options and limit", async () => {
  const queue = new (bullmq5().Queue)("main", { connection: connectionTo(source()) });
  const add = (name: string, repeat: object) => queue.add(name, { name }, { attempts: 4, repeat } as object);
  await add("cron", { pattern: "* * * * * *", tz: "Asia/Tokyo", limit: 3 });
  await add("every", { every: 200, key: "own", limit: 3 });
  await add("colons", { every: 200, key: "a:b:c", limit: 3 });
  // Older versions wrote such a key and no hash, and BullMQ 5 keeps using it.
  const oldKey = "é:old::::* * * * * *";
  await source().command("ZADD", "bull:main:repeat", "1", bytesOf(oldKey));
  await add("é:old", { cron: "* * * * * *", limit: 3 });
  await source().command("DEL", bytesOf(`bull:main:repeat:${oldKey}`));
  await source().command("ZADD", "bull:main:repeat", "1", "ended::::1000");
  await queue.close();
  expect(await report()).toMatchObject({
    code: 1,
    outcome: "migrated",
    problems: [{ kind: "scheduler", id: "ended::::1000", reason: expect.stringContaining("no next run") }],
    notes: expect.arrayContaining([
      expect.objectContaining({ id: "own", reason: expect.stringContaining('"every" becomes a scheduler') }),
      expect.objectContaining({ kind: "job", reason: expect.stringContaining(`it gets the ID repeat:${oldKey}`) }),
    ]),
  });
  const after = open(target().url);
  expect(await after.queue.getJobScheduler(oldKey)).toMatchObject({ name: "é:old", pattern: "* * * * * *", limit: 3 });
  const runs: unknown[] = [];
  const worker = after.worker(async ({ name, data, opts }) => void runs.push([name, data, opts.attempts].flat()));
  await emitted(worker, "completed", 12);
  for (const name of ["cron", "every", "colons", "é:old"])
    expect(runs.filter((run) => (run as string[])[0] === name)).toEqual([1, 2, 3].map(() => [name, { name }, 4]));
  expect(await after.queue.getDelayed()).toEqual([]);
  expect(await after.queue.removeJobScheduler("own")).toBe(true);
});

it("reports a repeatable job with an old key in a rollback, with advice that keeps it running", async () => {
  const library = bullmq5();
  const options = { connection: connectionTo(source()) };
  const queue = new library.Queue("main", options);
  onTestFinished(() => queue.close());
  const add = (name: string, every: number) => queue.add(name, {}, { repeat: { every } } as object);
  const oldKey = "old::::200";
  await source().command("ZADD", "bull:main:repeat", "1", oldKey);
  await add("old", 200);
  await add("hashed", 3_600_000);
  await queue.upsertJobScheduler("a:b:c:d:e", { pattern: "0 0 1 7 *" });
  await migrate();
  const { code, out } = await rollBack("--json");
  const problem = { kind: "scheduler", id: oldKey, reason: expect.stringContaining("removeJobScheduler") };
  expect([code, JSON.parse(out)]).toMatchObject([1, { outcome: "rolled-back", problems: [problem] }]);
  await queue.removeJobScheduler(oldKey);
  await add("old", 200);
  const worker = new library.Worker("main", async () => {}, options);
  onTestFinished(() => worker.close());
  await emitted(worker, "completed", 4);
});

it("rolls back from a folder to BullMQ 5, which runs the jobs of a paused queue after resume()", async () => {
  const library = bullmq5();
  const options = { connection: connectionTo(source()), prefix: "{shop}" };
  const flags = ["--url", folderUrl(), "--prefix", options.prefix];
  await fill(library, options);
  const queues = ["main", "parents", "children"].map((name) => new library.Queue(name, options));
  const [main] = queues as [bullmq6.Queue];
  onTestFinished(async () => void (await Promise.all(queues.map((opened) => opened.close()))));
  await main.pause();
  const before = await Promise.all(queues.map(snapshot));
  expect(await migrate(...flags)).toMatchObject({ code: 0 });
  expect(await rollBack(...flags)).toMatchObject({ code: 0, out: expect.stringContaining("back to BullMQ") });
  expect(await Promise.all(queues.map(snapshot))).toEqual(before);

  await main.add("new", {});
  await main.resume();
  const ran: string[] = [];
  const worker = new library.Worker("main", async ({ name }) => void ran.push(name), options);
  onTestFinished(() => worker.close());
  await emitted(worker, "completed", 10);
  expect(ran).toEqual(["lifo", "retried", "custom", "long", "unique", "new", "high", "raised", "low", "tick"]);
  expect(await main.getJobScheduler("hourly")).toMatchObject({ iterationCount: 2 });
});

it("fails instead of waiting when it cannot connect to the source", async () => {
  const hangsUp = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void hangsUp.close());
  await once(hangsUp, "listening");
  const url = `127.0.0.1:${(hangsUp.address() as AddressInfo).port}`;
  expect(await cli("migrate", "bullmq", "--from", `redis://${url}`)).toMatchObject({
    code: 1,
    error: expect.stringContaining(url),
  });
});

it("rejects an unknown queue, half of a flow and a target with jobs", async () => {
  await open().flows.add({ name: "parent", queueName: "main", children: [{ name: "child", queueName: "other" }] });
  await open(target().url).queue.add("mine", {});
  const reports = await Promise.all([report("mian"), report("other"), report()]);
  expect(reports.map(({ error }) => error.code)).toEqual(["queue_absent", "split_flow", "queue_not_empty"]);
});

it("resumes after SIGKILL without duplicates, and stays paused while a copy differs", async () => {
  const numbers = Array.from({ length: 4000 }, (_, number) => number);
  const { queue } = open();
  await queue.addBulk(numbers.map((data) => ({ name: "job", data })));
  await queue.addJobLog("1", "once");
  // The proxy runs in this process, so the command cannot finish while this process stalls.
  const proxy = await startFaultProxy({ path: target().socketPath });
  onTestFinished(() => proxy.close());
  const killed = migrate("--url", proxy.url);
  await vi.waitUntil(() => target().command("EXISTS", "emq:{main}:pending"), { interval: 1, timeout: 60_000 });
  killed.kill();
  expect((await killed).code).toBe("SIGKILL");
  await until(() => proxy.links().length === 0);
  expect(await target().command("PEXPIRE", "{emq}:migration", "500", "LT")).toBe(1);
  const after = open(target().url).queue;
  const job = (await after.getJob("2"))!;
  await job.updateData("changed");
  expect(await report()).toMatchObject({
    code: 1,
    outcome: "different",
    problems: [{ id: "2", reason: "its data field differs" }],
  });
  expect(await after.isPaused()).toBe(true);
  await job.updateData(1);
  expect(await report()).toMatchObject({ code: 0, outcome: "migrated" });
  expect((await after.getWaiting()).map(({ data }) => data as number)).toEqual(numbers);
  expect((await after.getJobLogs("1")).logs).toEqual(["once"]);
  expect(await after.isPaused()).toBe(false);
});

it("names the queues of other prefixes, and takes them all in both directions", async () => {
  const prefixes = ["app:queue:main", "bull", "{app:main}", "{main}"];
  for (const prefix of prefixes) await open(undefined, prefix).queue.add(prefix, {});
  await source().command("MSET", "user:1:meta", "text", "user:2:id", "7");
  await source().command("HSET", "user:3:meta", "version", "1");
  const others = prefixes.filter((prefix) => prefix !== "bull").map((prefix) => ({ queue: `${prefix}:main` }));
  expect(await report("--dry-run", "bull:main")).toMatchObject({ code: 0, notes: others });
  expect(await report()).toMatchObject({ code: 1, outcome: "migrated", problems: others });
  expect(await report("--all-prefixes")).toMatchObject({
    code: 0,
    notes: [],
    queues: prefixes.map((prefix) => ({ source: `${prefix}:main` })),
  });
  expect(await report()).toMatchObject({ code: 0, outcome: "already-migrated" });
  for (const prefix of ["bull", "{app:main}"]) {
    expect(await cli("pause", `${prefix}:main`)).toMatchObject({ code: 0 });
    expect(await open(target().url, prefix).queue.isPaused()).toBe(true);
  }
  expect(await rollBack("--all-prefixes")).toMatchObject({
    code: 0,
    out: expect.stringContaining("4 jobs in 4 queues"),
  });
  expect(await target().command("KEYS", "{emq}:migrat*")).toEqual([]);
});

it("recognises Bull's queues, whose jobs the guide's program forwards", async () => {
  const require = createRequire(join(OLD, "package.json"));
  const url = `redis://127.0.0.1:${source().port}`;
  const bull = new (require("bull") as new (name: string, url: string) => bullmq6.Queue)("orders", url);
  await bull.add("charge", { order: 1 });
  await bull.add("later", { order: 2 }, { delay: 100 });
  await bull.close();
  expect((await migrate()).error).toContain('belong to Bull, whose data cannot be copied: "bull:orders"');
  await open().queue.add("job", {});
  expect(await report("--all-prefixes")).toMatchObject({
    code: 1,
    queues: [{ queue: "main" }],
    problems: [{ queue: "bull:orders", reason: expect.stringMatching(/unfinished jobs: 2.*belongs to Bull/) }],
  });

  const [, sample = ""] = /```js\n(import Bull.*?)```/s.exec(readText("docs/operate/migrating-from-bullmq.md")) ?? [];
  expect(sample).toContain("redis://localhost:6379");
  const code = sample
    .replace("redis://localhost:6379", url)
    .replace('"bull"', JSON.stringify(pathToFileURL(require.resolve("bull"))));
  const forwarder = execFile(process.execPath, ["--input-type=module", "-e", code], { cwd: import.meta.dirname });
  onTestFinished(() => void forwarder.kill());
  const ran: Record<string, unknown> = {};
  const worker = new Worker("orders", async (job) => void Object.assign(ran, { [job.name]: job.data }), {
    connection: url,
  });
  onTestFinished(async () => void (await worker.close()));
  await expect.poll(() => ran, { timeout: 60_000 }).toEqual({ charge: { order: 1 }, later: { order: 2 } });
});

it("copies BullMQ 5's jobs and flows for EchoMQ's own worker", async () => {
  const flows = new (bullmq5().FlowProducer)({ connection: connectionTo(source()) });
  const child = { name: "child", queueName: "main", opts: { attempts: 2, delay: 50 } };
  await flows.add({ name: "parent", queueName: "main", children: [child] });
  await flows.close();
  expect(await migrate()).toMatchObject({ code: 0 });
  const ran: string[] = [];
  const handler = async ({ name }: { name: string }) => {
    if (ran.push(name) === 1) throw new Error("again");
  };
  await using worker = new Worker("main", handler, { connection: target().url });
  worker.on("failed", () => undefined);
  await expect.poll(() => ran, { timeout: 60_000 }).toEqual(["child", "child", "parent"]);
});

it.each([5, 6])("BullMQ %i behaves as the upgrade checklist says", async (version) => {
  const queue = new (version === 5 ? bullmq5() : bullmq6).Queue("main", { connection: connectionTo(source()) });
  onTestFinished(() => queue.close());
  const job = await queue.add("yearly", {}, { repeat: { pattern: "0 0 1 7 *", utc: true } } as object);
  await queue.pause();
  const works = [
    (await queue.getJobSchedulersCount()) === 1,
    "paused" in (await queue.getJobCounts()),
    "discard" in job,
    ...["client", "getRepeatableJobs", "removeRepeatable", "removeRepeatableByKey"].map((name) => name in queue),
    await queue.add("job", {}, { debounce: { id: "a" } } as object).then(Boolean, () => false),
  ];
  expect(works).toEqual(works.map(() => version === 5));
  const program = `const { getNextMillis, defaultRepeatStrategy = getNextMillis } = require("bullmq");
    console.log(String(new Date(defaultRepeatStrategy(1e12, { pattern: "0 12 * * *", utc: true })).getUTCHours()))`;
  const hour = execFileSync(process.execPath, ["-e", program], {
    cwd: version === 5 ? OLD : import.meta.dirname,
    env: { TZ: "Asia/Tokyo" },
  });
  expect(Number(String(hour))).toBe(version === 5 ? 12 : 3);
  expect((await migrate("--dry-run")).error.includes("ignores its utc option")).toBe(version === 5);
});
