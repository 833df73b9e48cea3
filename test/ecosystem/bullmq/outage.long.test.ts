/** The backend through lost replies, a paused server, a restart and a full server. */

import { EventEmitter } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { useServer } from "../../support/server/use-server.ts";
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
  const loseReply = (script: "PUT" | "EDIT" | "CYCLE", step: string) =>
    proxy.inject({
      does: "lose-reply",
      to: { script, when: ({ parts }) => parts.includes(step) },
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

it("runs every job once, without a stall, when the reply to a finish and claim is lost", async () => {
  const { app, quiet, loseReply } = await open("cycle");
  await app.queue.addBulk(["a", "b", "c"].map((name) => ({ name, data: {} })));
  const fault = loseReply("CYCLE", "done");
  const ran: string[] = [];
  const worker = app.worker(async ({ name }) => void ran.push(name), { ...NO_RETRY, skipStalledCheck: true });
  await emitted(quiet(worker), "completed", 3);
  expect([fault.struck, ...ran]).toEqual([1, "a", "b", "c"]);
  expect(await app.queue.getJob("2")).toMatchObject({ attemptsMade: 1, stalledCounter: 0 });
});

it("neither fails nor stalls a job when the server pauses for longer than its lock", async () => {
  const { app, quiet } = await open("pause");
  await app.queue.add("a", {});
  const options = { ...NO_RETRY, lockDuration: 4000, stalledInterval: 100 };
  const worker = app.worker(async (job) => {
    await server().command("CLIENT", "PAUSE", "6000", "ALL");
    await Promise.all([job.updateProgress(50), app.otherQueue("other").add("b", {})]);
  }, options);
  await Promise.race([emitted(quiet(worker), "completed"), emitted(worker, "failed"), emitted(worker, "stalled")]);
  expect(await app.queue.getCompleted()).toMatchObject([{ progress: 50, attemptsStarted: 1, stalledCounter: 0 }]);
});

it("gives other workers time to renew their locks after an outage", async () => {
  const { app, quiet, loseReply } = await open("grace");
  await app.queue.addBulk(["a", "b"].map((name) => ({ name, data: {} })));
  const checker = quiet(app.worker(null, { skipStalledCheck: true }));
  const own = await take(checker);
  await own.log("loads the script");
  const other = await take(quiet(app.worker(null, { lockDuration: 1, skipStalledCheck: true })));
  loseReply("EDIT", "progress");
  await own.updateProgress(1);
  expect(await checker.getBackend().moveStalledJobsToWait()).toEqual([]);
  const newcomer = quiet(app.worker(null, { skipStalledCheck: true }));
  expect(await newcomer.getBackend().moveStalledJobsToWait()).toEqual([other.id]);
});

it("leaves a job to run again when its worker closes during an outage", async () => {
  const { app, proxy, quiet } = await open("abandon");
  await app.queue.add("a", {});
  const outage = new EventEmitter();
  const worker = app.worker(async (job) => {
    const down = emitted(worker, "error");
    const fault = proxy.inject({ does: "refuse" });
    proxy.cut();
    await down;
    outage.emit("began");
    await job.updateProgress(1).catch(async (error: unknown) => {
      fault.lift();
      await emitted(worker.getBackend(), "ready");
      throw error;
    });
  }, NO_RETRY);
  quiet(worker);
  await emitted(outage, "began");
  await worker.close();
  expect(await app.queue.getJobCounts()).toMatchObject({ active: 1, failed: 0 });
});

it("keeps a child's result in its queue until the parent's server meets the durability setting", async () => {
  const { app, quiet } = await open("durable");
  await app.flows.add({ name: "root", queueName: "main", children: [{ name: "leaf", queueName: "other" }] });
  const connection = { url: server().url, durability: { replicas: 1, timeout: 100 } };
  const durable = app.own(new Application(createBackend({ connection }), { prefix: "durable", connection: {} }));
  const job = await take(quiet(durable.worker(null, { skipStalledCheck: true }, "other")));
  await job.moveToCompleted(1, "token", false);
  const outbox = () => server().command("LLEN", "emq:{durable:other}:flow:outbox");
  expect(await outbox()).toBe(1);
  await app.worker(null, {}, "other").getBackend().moveStalledJobsToWait();
  expect([await outbox(), await app.queue.getWaitingCount()]).toEqual([0, 1]);
});

it("rejects calls and closes when the server is unreachable from the start", async () => {
  const proxy = await startFaultProxy({ port: connectionTo(server()).port });
  onTestFinished(() => proxy.close());
  proxy.inject({ does: "refuse" });
  const settings = [{ enableOfflineQueue: false }, { commandTimeout: 100 }, { commandTimeout: 3_600_000 }];
  const messages = settings.map(async (options) => {
    const app = new Application(createBackend(), { connection: { ...connectionTo(proxy), ...options } });
    const worker = app.worker(async () => 1);
    for (const emitter of [app.queue, app.flows, worker] as EventEmitter[]) emitter.on("error", () => undefined);
    const message = app.queue.add("a", {}).catch((error: Error) => error.message);
    // Only closing ends the call with the long timeout.
    if (options !== settings.at(-1)) await message;
    await app.close();
    return await message;
  });
  expect(await Promise.all(messages)).toEqual(settings.map(() => "Connection is closed."));
}, 60_000);

it("closes a producer while the server is unreachable", async () => {
  const { app, proxy } = await open("producer");
  await app.queue.add("a", {});
  proxy.inject({ does: "refuse" });
  const down = emitted(app.queue, "error");
  proxy.cut();
  await down;
  const waiting = app.queue.add("b", {}).catch((error: Error) => error.message);
  await app.close();
  expect(await waiting).toBe("Connection is closed.");
}, 60_000);

it("finishes jobs and delivers their events after a restart", async () => {
  const { app, quiet } = await open("restart", { enableOfflineQueue: false });
  await app.queue.addBulk(["a", "b"].map((name) => ({ name, data: {} })));
  const events = quiet(app.events());
  await events.waitUntilReady();
  const worker = app.worker(async (job) => {
    if (job.name !== "a") return;
    await Promise.all([emitted(app.queue, "error"), server().kill()]);
    const progress = job.updateProgress(50);
    const rejected: unknown = await app.queue.add("refused", {}).catch((error: Error) => error.message);
    await Promise.all([progress, server().start()]);
    return rejected;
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

it("fails a job whose handler's add is refused at maxmemory, as BullMQ does", async () => {
  const { app, quiet } = await open("refused");
  await app.queue.add("invoice", {}, { attempts: 2 });
  const worker = quiet(app.worker(() => app.queue.add("archive", {}), { autorun: false }));
  await worker.waitUntilReady();
  await server().command("CONFIG", "SET", "maxmemory", "1");
  onTestFinished(async () => void (await server().command("CONFIG", "SET", "maxmemory", "0")));
  void worker.run();
  await emitted(worker, "failed", 2);
  expect(await app.queue.getFailed()).toMatchObject([{ failedReason: expect.stringContaining("maxmemory") }]);
});
