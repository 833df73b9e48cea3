/** The backend through lost replies, a server restart and a full server. */

import { expect, it, onTestFinished, vi } from "vitest";
import { Queue } from "../../src/index.ts";
import { createBackend } from "../../src/integrations/bullmq/index.ts";
import { startFaultProxy } from "../server/fault-proxy.ts";
import { useServer } from "../server/use-server.ts";
import { Application, connectionTo, emitted, take } from "./application.ts";

const server = useServer({ tcp: true, config: { appendonly: "yes", appendfsync: "always" } });

/** BullMQ pauses this long after an error, so a test hangs if the backend passes an outage on. */
const NO_RETRY = { runRetryDelay: 3_600_000 };

async function open(prefix: string, options = {}) {
  const proxy = await startFaultProxy({ port: connectionTo(server()).port });
  const app = new Application(createBackend(), { prefix, connection: { ...connectionTo(proxy), ...options } });
  const quiet = <Emitter extends NodeJS.EventEmitter>(emitter: Emitter) => emitter.on("error", () => undefined);
  await Promise.all([quiet(app.queue).waitUntilReady(), quiet(app.flows).waitUntilReady()]);
  onTestFinished(async () => {
    await app.close();
    await proxy.close();
    await using queue = new Queue(`${prefix}:main`, { connection: server().url });
    expect((await queue.doctor()).findings).toEqual([]);
  });
  const loseReply = (verb: "PUT" | "EDIT" | "CYCLE", step: string) =>
    proxy.inject({
      does: "lose-reply",
      to: { verb, when: ({ parts }) => parts.includes(step) },
      leaves: "cut",
      times: 1,
    });
  return { app, proxy, quiet, loseReply };
}

it("adds jobs and flows once when the reply is lost", async () => {
  const { app, loseReply } = await open("add");
  await app.queue.add("first", {});
  const faults = [loseReply("PUT", "second"), loseReply("PUT", "leaf")];
  expect((await app.queue.add("second", {})).id).toBe("2");
  const { job } = await app.flows.add({
    name: "root",
    queueName: "main",
    children: [{ name: "leaf", queueName: "main" }],
  });
  expect(faults.map(({ struck }) => struck)).toEqual([1, 1]);
  expect(await app.queue.getJobCounts()).toMatchObject({ waiting: 3, "waiting-children": 1 });
  expect(await job.getDependenciesCount()).toMatchObject({ unprocessed: 1 });
});

it("does not fail a job when the reply to its progress is lost", async () => {
  const { app, quiet, loseReply } = await open("progress");
  await app.queue.add("a", {});
  const job = await take(quiet(app.worker()));
  await job.log("loads the script");
  const fault = loseReply("EDIT", "progress");
  await job.updateProgress(50);
  expect([fault.struck, (await app.queue.getJob("1"))?.progress]).toEqual([1, 50]);
});

it("runs every job when the reply to a finish and claim is lost", async () => {
  const { app, quiet, loseReply } = await open("cycle");
  await app.queue.addBulk(["a", "b", "c"].map((name) => ({ name, data: {} })));
  const fault = loseReply("CYCLE", "done");
  const ran = new Set<string>();
  const options = { ...NO_RETRY, lockDuration: 500, stalledInterval: 100, maxStalledCount: 100 };
  quiet(app.worker(async ({ name }) => void ran.add(name), options));
  await vi.waitUntil(async () => (await app.queue.getCompletedCount()) === 3, { timeout: 60_000 });
  expect([fault.struck, ...[...ran].sort()]).toEqual([1, "a", "b", "c"]);
});

it("finishes jobs and delivers their events after a restart", async () => {
  const { app, quiet } = await open("restart", { enableOfflineQueue: false });
  await app.queue.addBulk(["a", "b"].map((name) => ({ name, data: {} })));
  const events = quiet(app.events());
  await events.waitUntilReady();
  const worker = app.worker(async (job) => {
    if (job.name !== "a") return;
    await Promise.all([emitted(app.queue, "error"), server().kill()]);
    const progress = job.updateProgress(50);
    const refused: unknown = await app.queue.add("refused", {}).catch((error: Error) => error.message);
    await Promise.all([progress, server().start()]);
    return refused;
  }, NO_RETRY);
  await Promise.all([emitted(quiet(worker), "completed", 2), emitted(events, "completed", 2)]);
  expect(await app.queue.getJob("1")).toMatchObject({
    progress: 50,
    attemptsStarted: 1,
    returnvalue: "Connection is closed.",
  });
});

it("closes a worker while the server is unreachable", async () => {
  const { app, proxy, quiet } = await open("close", { enableOfflineQueue: false });
  const worker = quiet(app.worker(async () => 1, NO_RETRY));
  await emitted(worker, "drained");
  proxy.inject({ does: "refuse" });
  const down = emitted(worker, "error");
  proxy.cut();
  await down;
  await worker.close();
  expect(worker.isRunning()).toBe(false);
});

it("rejects adds at maxmemory, and still finishes jobs", async () => {
  const { app, quiet } = await open("full");
  await app.queue.addBulk([
    { name: "good", data: {} },
    { name: "bad", data: {}, opts: { attempts: 2 } },
  ]);
  await app.flows.add({ name: "root", queueName: "main", children: [{ name: "leaf", queueName: "main" }] });
  const worker = quiet(
    app.worker(async ({ name }) => (name === "bad" ? Promise.reject(new Error("no")) : 1), { autorun: false }),
  );
  await worker.waitUntilReady();
  await server().command("CONFIG", "SET", "maxmemory", "1");
  onTestFinished(async () => void (await server().command("CONFIG", "SET", "maxmemory", "0")));
  await expect(app.queue.add("more", {})).rejects.toThrow("maxmemory");
  void worker.run();
  await Promise.all([emitted(worker, "completed", 3), emitted(worker, "failed", 2)]);
  expect(await app.queue.getJobCounts()).toMatchObject({ waiting: 0, completed: 3, failed: 1 });
});
