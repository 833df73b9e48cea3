/** Servers of 16 MB that are full of jobs which must add another job in order to finish. */

import { describe, expect, it, onTestFinished } from "vitest";
import type * as Api from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import type { ServerOptions, TestServer } from "../../../support/server/start-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { until } from "../../../support/until.ts";
import { BUILD_MS_MAX, currentBuild, LATEST_RELEASE, releasedBuild } from "../../upgrade/release.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { memoryField } from "./full-server.ts";

const { Queue, Worker } = currentBuild().api;
const MODULE = new URL("draining-jobs.mjs", import.meta.url);
const { default: handlers } = (await import(MODULE.href)) as { default: Record<string, Api.Handler> };
const SMALL = { config: { maxmemory: "16mb" } };
const KINDS = ["workflow", "parent", "refunded"] as const;
const PADDING = "x".repeat(25_000);

/** Adds jobs until the server refuses one, and returns how many it took. */
async function fill(connection: string, name: string): Promise<number> {
  const queue = closing(new Queue("mail", { connection, logger: new RecordingLogger() }));
  for (let at = 0; ; at++) {
    const error = await queue.add(name, { at, connection, PADDING }).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    if (error === undefined) continue;
    expect(error).toMatchObject({ code: "out_of_memory" });
    return at;
  }
}

/** Runs the follow-ups. Resolves when every job has ended, and each has had exactly one. */
async function expectDrained(connection: string, total: number): Promise<void> {
  const options = { connection, logger: new RecordingLogger() };
  const notes: unknown[] = [];
  closing(new Worker("next", ({ data }) => void notes.push(data), { ...options, concurrency: 5 }));
  const queue = closing(new Queue("mail", options));
  await until(async () => {
    const { completedTotal, counts } = await queue.getOverview();
    return notes.length >= total && completedTotal + counts.dead === total;
  });
  expect([new Set(notes).size, notes.length]).toEqual([total, total]);
}

function startWorker(connection: Api.ConnectionInput, options: Api.WorkerOptions = {}) {
  const logger = new RecordingLogger();
  const all = { connection, logger, concurrency: 5, attempts: 1, ...options };
  return { logger, worker: closing(new Worker("mail", options.sandbox === undefined ? handlers : MODULE, all)) };
}

async function drains(name: string, server: ServerOptions, connectionOf = (url: string): Api.ConnectionInput => url) {
  const started = await ownServer({ ...SMALL, ...server });
  const total = await fill(started.url, name);
  startWorker(connectionOf(started.url));
  await expectDrained(started.url, total);
  expect(await memoryField(started, "used_memory_peak")).toBeLessThan(1.25 * 2 ** 24);
}

it.each(KINDS)("%s jobs drain with Lua", (name) => drains(name, {}), 180_000);

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it.each(KINDS)(
    "%s jobs drain",
    (name) => drains(name, { args: ["--loadmodule", nativeModule()] }, (url) => ({ url, native: "require" })),
    180_000,
  );
});

it.each(KINDS)(
  "%s jobs drain on a cluster, where the follow-ups go to another full primary",
  async (name) => {
    const cluster = await startCluster({ hasReplicas: false, server: SMALL });
    onTestFinished(() => cluster.stop());
    const total = await fill(cluster.url, name);
    for (const node of cluster.primaries) await fillWithOtherData(node);
    startWorker(cluster.url);
    await expectDrained(cluster.url, total);
  },
  180_000,
);

/** Another application's data keeps the node just full. Keys of other nodes are refused. */
async function fillWithOtherData(node: TestServer): Promise<void> {
  await node.command("CONFIG", "SET", "maxmemory", "0");
  for (let at = 0; (await memoryField(node, "used_memory")) < 2 ** 24; at++)
    await node.command("SET", `cache:${at}`, PADDING).catch(() => {});
  await node.command("CONFIG", "SET", "maxmemory", "16mb");
}

it.each([
  ["workflow", "no lane"],
  ["workflow", "a lane"],
  ["parent", "no lane"],
])(
  "%s jobs drain under the shipped ACL, with %s of the next queue paused",
  async (name, paused) => {
    const server = await ownServer({ ...SMALL, tcp: true });
    for (const rule of rulesWith(["Flows"]))
      await server.command(...rule.map((part) => part.replaceAll("{files}", "{next}")));
    if (paused === "a lane")
      await closing(new Queue("next", { connection: server.url }))
        .lane("acme")
        .pause();
    // The rules of 0.10 lack this command, and are enough while no lane is paused.
    else await server.command("ACL", "SETUSER", "worker", "-smembers");
    const total = await fill(server.url, name);
    // Above the ceiling, a worker also has to count the jobs of the other queue.
    if (name === "workflow") await server.command("CONFIG", "SET", "maxmemory", "8mb");
    startWorker(server.url.replace("//", `//worker:${PASSWORD}@`));
    await expectDrained(server.url, total);
  },
  180_000,
);

it.each(KINDS)(
  "%s jobs drain in a sandbox",
  async (name) => {
    const server = await ownServer(SMALL);
    const total = await fill(server.url, name);
    startWorker(server.url, { sandbox: "thread", concurrency: 2 });
    await expectDrained(server.url, total);
  },
  180_000,
);

it("a sandbox's refused queue.add postpones its jobs, which finish when there is room", async () => {
  const server = await ownServer(SMALL);
  const total = await fill(server.url, "plain");
  const { logger, worker } = startWorker(server.url, { sandbox: "process", concurrency: 1 });
  let runs = 0;
  worker.on("active", () => runs++);
  await until(() => logger.lines.some(({ fields }) => fields["code"] === "JOBS_POSTPONED"));
  await server.command("CONFIG", "SET", "maxmemory", "64mb");
  await expectDrained(server.url, total);
  expect(runs - total).toBeLessThan(20);
}, 180_000);

it(
  `workflows drain beside a worker of ${LATEST_RELEASE}`,
  async () => {
    const released = (await releasedBuild(LATEST_RELEASE)).api;
    const server = await ownServer(SMALL);
    const total = await fill(server.url, "workflow");
    let oldRuns = 0;
    const options = { connection: server.url, logger: new RecordingLogger(), concurrency: 5, attempts: 1 };
    closing(new released.Worker("mail", handlers, options)).on("active", () => oldRuns++);
    await until(() => oldRuns > 20);
    startWorker(server.url);
    await expectDrained(server.url, total);
  },
  BUILD_MS_MAX,
);
