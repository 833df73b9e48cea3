/** `migrateFromBullMQ()` as an application calls it at every startup. */

import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import type * as BullMQ from "bullmq";
import { createRedisBackend } from "bullmq";
import type * as IORedis from "ioredis";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { SILENT_LOGGER } from "../../../src/cli/terminal/host-logger.ts";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import { createBackend, type MigrationOptions, migrateFromBullMQ } from "../../../src/integrations/bullmq/index.ts";
import { MigrationSession } from "../../../src/integrations/bullmq/migration/migration-session.ts";
import { QueueStore } from "../../../src/integrations/bullmq/queue-store.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { root } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { useCluster, useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { Application, connectionTo, take } from "../bullmq/application.ts";

const server = useServer({ tcp: true });
const cluster = useCluster();
const NOTHING = { queues: [], problems: [], notes: [] };

beforeEach(() => server().command("FLUSHALL"));

const start = (options: Partial<MigrationOptions> = {}) =>
  migrateFromBullMQ({ from: connectionTo(server()), logger: SILENT_LOGGER, ...options });

function open(backend: "redis" | "echomq"): Application {
  const app = new Application(backend === "redis" ? createRedisBackend : createBackend(), {
    connection: connectionTo(server()),
  });
  onTestFinished(() => app.close());
  return app;
}

const addJobs = (count: number) =>
  open("redis").queue.addBulk(
    Array.from({ length: count }, (_, data) => ({ name: "job", data, opts: { removeOnComplete: true } })),
  );

async function finishOne(backend: "redis" | "echomq"): Promise<void> {
  const worker = open(backend).worker();
  await (await take(worker)).moveToCompleted(1, "token", false);
  await worker.close();
}

it("does not reuse the IDs of a queue that is empty for a moment", async () => {
  const { queue } = open("echomq");
  for (const name of ["a", "b"]) await (await queue.add(name, {})).remove();
  await open("redis").queue.setGlobalConcurrency(1);
  expect(await start()).toEqual(NOTHING);
  await addJobs(1);
  await expect(start()).rejects.toMatchObject({ code: "queue_not_empty" });
  expect((await queue.add("c", {})).id).toBe("3");
});

it("reports that the old version ran after the copy, and avoids the IDs that it gave out", async () => {
  const to = `file:${tempFolder()}`;
  await addJobs(1);
  await start({ to });
  await finishOne("redis");
  expect((await start({ to })).problems).toHaveLength(1);
  await addJobs(1);
  await finishOne("redis");
  expect((await start({ to })).problems).toHaveLength(1);
  await open("redis").queue.obliterate();
  expect(await start({ to })).toEqual(NOTHING);
  const moved = new Application(createBackend({ connection: to }), { connection: {} });
  onTestFinished(() => moved.close());
  expect((await moved.queue.add("job", {})).id).toBe("1000000003");
});

it("does nothing on a new installation, or beside an empty BullMQ queue", async () => {
  expect(await start({ queues: ["main"] })).toEqual(NOTHING);
  await open("echomq").queue.add("job", {});
  await open("redis").queue.setGlobalConcurrency(1);
  expect(await start()).toEqual(NOTHING);
  await addJobs(1);
  await expect(start()).rejects.toMatchObject({ code: "queue_not_empty" });
});

it("runs each job once when several processes start together after one was killed", async () => {
  await addJobs(2000);
  const program = `
    import { Worker } from "echomq";
    import { migrateFromBullMQ } from "echomq/bullmq";
    const connection = process.argv[1];
    const { queues } = await migrateFromBullMQ({ from: connection });
    const ran = [];
    const worker = new Worker("main", async (job) => void ran.push(job.data), { connection, concurrency: 50 });
    for await (const _ of process.stdin);
    await worker.close();
    console.log(JSON.stringify({ copied: queues.length, ran }));`;
  const boot = (url = server().url) => {
    const running = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program, url], { cwd: root });
    onTestFinished(() => void running.child.kill("SIGKILL"));
    return running;
  };
  // The proxy runs in this process, so the migration cannot finish while this process stalls.
  const proxy = await startFaultProxy({ path: server().socketPath });
  onTestFinished(() => proxy.close());
  const killed = boot(proxy.url);
  await vi.waitUntil(() => server().command("EXISTS", "emq:{main}:pending"), { interval: 1, timeout: 60_000 });
  killed.child.kill("SIGKILL");
  await expect(killed).rejects.toMatchObject({ signal: "SIGKILL" });
  const processes = [boot(), boot(), boot()];
  expect(await server().command("PEXPIRE", "{emq}:migration", "1000", "LT")).toBe(1);
  await expect
    .poll(() => server().command("EXISTS", "emq:{main}:pending", "emq:{main}:active"), { timeout: 90_000 })
    .toBe(0);
  for (const { child } of processes) child.stdin?.end();
  const results = (await Promise.all(processes)).map(
    ({ stdout }) => JSON.parse(stdout) as { copied: number; ran: number[] },
  );
  expect(results.filter(({ copied }) => copied === 1)).toHaveLength(1);
  const ran = results.flatMap((result) => result.ran);
  expect([ran.length, new Set(ran).size]).toEqual([2000, 2000]);
}, 180_000);

it.each(["this release", "0.4.0"])("never copies again what %s copied, and reports later adds", async (release) => {
  await addJobs(2);
  expect(await start()).toMatchObject({ queues: [{ jobs: { waiting: 2 } }] });
  if (release === "0.4.0") await server().command("DEL", "{emq}:migrated:main");
  expect(await start()).toEqual(NOTHING);
  const { queue } = open("echomq");
  await queue.obliterate();
  expect(await start()).toEqual(NOTHING);
  await addJobs(1);
  expect(await start()).toMatchObject({ queues: [], problems: [{ queue: "bull:main" }] });
  expect(await queue.count()).toBe(0);
});

it("finishes a migration that stopped between the queues of a flow", async () => {
  await open("redis").flows.add({ name: "a", queueName: "main", children: [{ name: "b", queueName: "children" }] });
  await start();
  const marker = String(await server().command("HGET", "emq:{main}:meta", "migration"));
  await server().command("HSET", "emq:{main}:meta", "migration", marker.replace("done", "verified"), "paused", "1");
  await start();
  expect(await open("echomq").queue.isPaused()).toBe(false);
});

it.each(["+client|list", "-client|list"])("waits for an idle old worker, as a user with %s", async (rule) => {
  await server().command("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all", rule);
  const from = { ...connectionTo(server()), username: "app", password: "secret" };
  const old = open("redis");
  await old.queue.add("later", {}, { delay: 3_600_000 });
  const worker = old.worker(async () => undefined, { name: "old" });
  await worker.waitUntilReady();
  await until(async () => (await server().command("EXISTS", "bull:main:stalled-check")) === 1);
  await expect(start({ from, workerTimeout: 0 })).rejects.toMatchObject({ code: "jobs_active" });
  await expect(start({ from, signal: AbortSignal.timeout(100) })).rejects.toMatchObject({ name: "TimeoutError" });
  const starting = start({ from });
  await worker.close();
  if (rule.startsWith("-")) await server().command("PEXPIRE", "bull:main:stalled-check", "1");
  expect(await starting).toMatchObject({ queues: [{ jobs: { delayed: 1 } }] });
});

it.each(["bullmq-unnamed", "bullmq"])("sees an idle worker of %s 5 on a cluster", async (name) => {
  const folder = join(import.meta.dirname, "bullmq5");
  installPackages(folder);
  const load = createRequire(createRequire(join(folder, "package.json")).resolve(name));
  const { Queue, Worker } = load("./index.js") as typeof BullMQ;
  const { primaries, url } = cluster();
  const connection = new (load("ioredis") as typeof IORedis).Cluster([connectionTo(primaries[0]!)]);
  const prefix = `{${name}}`;
  // The key `stalled-check` lasts for this interval, and is missing for a moment between two checks.
  const options = { connection, prefix, stalledInterval: 3_600_000 } as BullMQ.WorkerOptions;
  const [queue, worker] = [new Queue("pay", options), new Worker("pay", async () => {}, options)];
  onTestFinished(async () => {
    await Promise.all([queue.close(), worker.close()]);
    connection.disconnect();
    await Promise.all(primaries.map((primary) => primary.command("FLUSHALL")));
  });
  await queue.add("later", {}, { delay: 3_600_000 });
  const clients = () => Promise.all(primaries.map((primary) => primary.command("CLIENT", "LIST")));
  const isBlocked = async () => String(await clients()).includes("cmd=bzpopmin");
  await until(async () => (await isBlocked()) && (await connection.exists(`${prefix}:pay:stalled-check`)) === 1);

  const starting = start({ from: url, prefixes: [prefix], workerTimeout: 0 });
  await expect(starting).rejects.toMatchObject({ code: "jobs_active" });
  const args = ["migrate", "bullmq", "--from", url, "--prefix", prefix, "--url", `file:${tempFolder()}`, "--json"];
  const command = () => promisify(execFile)(process.execPath, [join(root, "dist/cli/main.js"), ...args]);
  await expect(command()).rejects.toMatchObject({ stdout: expect.stringContaining("jobs_active") });
  // The command cannot wait, so the key that a closed worker leaves behind must not stop it.
  await worker.close();
  await until(async () => !(await isBlocked()));
  expect(JSON.parse((await command()).stdout)).toMatchObject({ problems: [] });
});

it.each(["folder", "cluster"])("copies into a %s without writing to the source", async (kind) => {
  await addJobs(1);
  const to = kind === "folder" ? `file:${tempFolder()}` : cluster().url;
  expect([await start({ to }), await start({ to })]).toMatchObject([{ queues: [{ queue: "main" }] }, NOTHING]);
  expect(await server().command("KEYS", "*emq*")).toEqual([]);
});

it("stops writing after a freeze that may have outlasted its lock", async () => {
  let now = Date.now();
  const { clock } = nodePorts();
  const engine = new EmbeddedEngine({
    ports: { ...nodePorts(), clock: { now: () => now, after: clock.after.bind(clock) } },
  });
  onTestFinished(() => engine.close());
  const session = new MigrationSession(() => borrowed(engine), { report: () => undefined });
  const work = () => {
    now += 25_000;
    return new QueueStore(session, "main").command("HSET", "meta", "paused", 1);
  };
  await expect(session.exclusively(work, () => undefined)).rejects.toMatchObject({ code: "queue_changed" });
  expect(await engine.command(["EXISTS", "emq:{main}:meta"])).toBe(0);
});

it.each([{ from: "memory:" }, { to: "memory:" }, { queues: [] }, { prefixes: "shop" }])(
  "rejects %j",
  async (options) => {
    await expect(start(options as object)).rejects.toMatchObject({ code: "invalid_option" });
  },
);
