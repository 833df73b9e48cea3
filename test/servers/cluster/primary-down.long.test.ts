/** A primary that stays down affects only its own queues, even if it holds the keys that all queues share. */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { statusOf } from "../../../src/core/engine/node-status.ts";
import { assertQueueExists } from "../../../src/features/command/queue-names.ts";
import { type Engine, FlowProducer, type Handler, Queue, QueueEvents, Worker } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { createDashboard } from "../../../src/integrations/dashboard/index.ts";
import { Application } from "../../ecosystem/bullmq/application.ts";
import { type LopsidedCluster, startLopsidedCluster } from "../../support/server/lopsided-cluster.ts";
import { until } from "../../support/until.ts";
import { openEngine, recordingPorts } from "../integration/valkey/setup-engine.ts";

let cluster: LopsidedCluster;

beforeAll(async () => {
  cluster = await startLopsidedCluster();
});
afterAll(() => cluster.stop());

function connection(): Engine {
  return openEngine({ connection: cluster.url, ports: recordingPorts(), commandTimeoutMs: 60_000 });
}

function open(name: string, engine: Engine, handler: Handler = ({ name: job }) => job) {
  const queue = new Queue(name, { connection: engine });
  const worker = new Worker(name, handler, { connection: engine }).on("error", () => {});
  onTestFinished(async () => void (await Promise.all([worker.close({ timeout: 0 }), queue.close({ timeout: 0 })])));
  return { queue, worker };
}

/** Kills the victim until the end of the test, or until the returned function is called. */
async function killVictim(): Promise<() => Promise<void>> {
  let started: Promise<void> | undefined;
  const restart = () => (started ??= cluster.victim.start());
  await cluster.victim.kill();
  onTestFinished(restart);
  return restart;
}

async function connected(): Promise<Engine> {
  const engine = connection();
  await engine.nodeStatus?.().ready();
  return engine;
}

/** Adds, waits, events, schedulers and deletion. */
async function expectWorking({ queue, worker }: ReturnType<typeof open>, engine: Engine): Promise<void> {
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const events = new QueueEvents(queue.name, { connection: engine });
  onTestFinished(() => events.close());
  const completed: unknown[] = [];
  events.on("completed", (event) => void completed.push(event));
  await events.waitUntilReady();
  expect(await queue.addAndWait("added", {})).toBe("added");
  await queue.upsertJobScheduler("daily", { every: "1d", immediately: true });
  await until(() => completed.length === 2);
  expect(worker.health()).toMatchObject({ state: "running", isConsuming: true });
  await assertQueueExists(engine, queue.name);
  await worker.close();
  await queue.obliterate({ force: true });
}

describe("while a cluster primary is down", () => {
  it("a running process serves the other queues, reports each queue's health, and resumes", async () => {
    const engine = await connected();
    const [healthy, hit] = [open("running", engine), open(cluster.victimQueue, engine)];
    expect(await hit.queue.addAndWait("before", {})).toBe("before");
    const restart = await killVictim();
    await until(() => !hit.worker.health().isConsuming);
    expect(hit.worker.health()).toMatchObject({ state: "running", reason: "away" });
    expect([engine.state, engine.nodeStatus?.().state]).toEqual(["ready", "down"]);
    await expectWorking(healthy, engine);
    await restart();
    expect(await hit.queue.addAndWait("after", {})).toBe("after");
  });

  it("a lease on another primary is renewed", async () => {
    const engine = await connected();
    const { queue, worker } = open("leased", engine);
    await worker.close();
    const slow = new Worker("leased", () => new Promise(() => {}), { connection: engine, lease: "3s" });
    onTestFinished(() => slow.close({ timeout: 0 }));
    const { id } = await queue.add("slow", {});
    const leaseEnd = async () => Number(await engine.command(["ZSCORE", "emq:{leased}:active", id]));
    await until(async () => (await leaseEnd()) > 0);
    await killVictim();
    await until(() => statusOf(engine, "{emq}:").state === "down");
    const before = await leaseEnd();
    await until(async () => (await leaseEnd()) > before);
  });

  it("a new process serves the other queues, and starts the rest when the primary returns", async () => {
    await connected();
    const restart = await killVictim();
    const engine = connection();
    const hit = open(cluster.victimQueue, engine);
    await expectWorking(open("starting", engine), engine);
    expect(hit.worker.health().state).toBe("starting");
    await restart();
    expect(await hit.queue.addAndWait("after", {})).toBe("after");
  });

  it("a new process serves the other queues if the primary is silent instead of refusing connections", async () => {
    await connected();
    cluster.victim.freeze();
    onTestFinished(() => cluster.victim.thaw());
    const engine = connection();
    await expectWorking(open("silent", engine), engine);
  });

  it("getProblems judges the other queues", async () => {
    const queue = new Queue("shown", { connection: await connected() });
    onTestFinished(() => queue.drain().then(() => queue.close()));
    await queue.add("job", {});
    await killVictim();
    const problems = () =>
      Promise.all([queue.getProblems({ maxWait: 1 }), queue.getProblems({ maxWait: 1, ignore: ["no_worker"] })]);
    await expect.poll(problems, { timeout: 60_000 }).toMatchObject([[{ code: "no_worker" }], [{ code: "long_wait" }]]);
  });

  it("the dashboard shows the other queues, and BullMQ workers serve them", async () => {
    const engine = await connected();
    await killVictim();
    await until(() => statusOf(engine, "{emq}:").state === "down");
    const dashboard = createDashboard({
      connection: engine,
      queues: ["shown", cluster.victimQueue],
      authorize: () => true,
    });
    onTestFinished(() => dashboard.close());
    const overview = async (): Promise<unknown> =>
      (await dashboard.fetch(new Request("http://localhost/_api/overview"))).json();
    await expect.poll(overview, { timeout: 60_000 }).toMatchObject({
      queues: [{ name: "shown" }],
      errors: [[cluster.victimQueue, "The cluster primary of this queue is down."]],
    });

    const bullmq = new Application(createBackend({ connection: engine }), { connection: {} });
    onTestFinished(() => bullmq.close());
    const ran: string[] = [];
    bullmq.worker(async ({ name }) => void ran.push(name));
    await bullmq.queue.add("during", {});
    await until(() => ran.includes("during"));
  });

  it("a child's result reaches its parent, although an earlier one cannot", async () => {
    const engine = await connected();
    const flows = new FlowProducer({ connection: engine });
    onTestFinished(() => flows.close());
    const addFlow = (queueName: string) =>
      flows.add({ name: "parent", queueName, children: [{ name: "child", queueName: "children" }] });
    await addFlow(cluster.victimQueue);
    const { job } = await addFlow("parents");
    await killVictim();
    await until(() => statusOf(engine, "{emq}:").state === "down");
    open("children", engine);
    const started: string[] = [];
    open("parents", engine, ({ id }) => void started.push(id));
    await until(() => started.includes(job.id));
    expect(await engine.command(["LLEN", "emq:{children}:flow:outbox"])).toBeGreaterThanOrEqual(1);
  });

  it("a client of a version that was never checked does not start", async () => {
    await connected();
    await killVictim();
    const ports = recordingPorts();
    const other = openEngine({ connection: cluster.url, ports, wireVersion: "echomq:9.0.0" });
    const refusals = () => ports.logger.messages("warn").filter((line) => line.includes("MOVED"));
    await until(() => refusals().length >= 2);
    expect(other.state).toBe("connecting");
  });
});
