/** A program that has neither a `connection` nor `ECHOMQ_URL`. */

import { spawnSync } from "node:child_process";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import * as echomq from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { OutboxRelay } from "../../../../src/integrations/outbox/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { root } from "../../../project/tidy/repository.ts";

const { defineQueue, EventStream, FlowProducer, Limiter, Queue, QueueEvents, StreamConsumer } = echomq;
const mail = defineQueue("mail", { jobs: { welcome: {} } });
const NO_STORE = { code: "invalid_connection", message: expect.stringMatching(/ECHOMQ_URL=memory:$/) as unknown };

beforeEach(() => {
  vi.stubEnv("ECHOMQ_URL", "");
  return () => void vi.unstubAllEnvs();
});

function closedAfterTest<Thing extends { close(): Promise<unknown> }>(thing: Thing): Thing {
  onTestFinished(async () => void (await thing.close()));
  return thing;
}

const logger = new RecordingLogger();
const queue = () => closedAfterTest(new Queue(mail, { logger }));
const limiter = () => closedAfterTest(new Limiter("api", { concurrency: 1, logger }));

it.each<[string, () => Promise<unknown>]>([
  ["add", () => queue().add("welcome", {})],
  ["add with retries", () => queue().add("welcome", {}, { retryOnDisconnect: true })],
  ["addBulk", () => queue().addBulk([{ name: "welcome", data: {} }])],
  ["addAndWait", () => queue().addAndWait("welcome", {})],
  ["a read", () => queue().getOverview()],
  ["getProblems", () => queue().getProblems()],
  ["waitUntilReady", () => queue().waitUntilReady()],
  ["a scheduler's upsert", () => queue().upsertJobScheduler("welcome", { every: "1h" })],
  ["a flow", () => closedAfterTest(new FlowProducer({ logger })).add(mail.job("welcome", {}))],
  ["a limiter's call", () => limiter().run({ signal: new AbortController().signal }, () => "called")],
  ["a limiter's status", () => limiter().status()],
  ["a stream's append", () => closedAfterTest(new EventStream("mail", "sent", { logger })).append({ to: "ada" })],
  [
    "a stream's tail",
    () =>
      closedAfterTest(new EventStream("mail", "sent", { logger }))
        .tail()
        .next(),
  ],
  ["QueueEvents", () => closedAfterTest(new QueueEvents(mail, { logger })).waitUntilReady()],
  ["Scheduler", () => closedAfterTest(new echomq.Scheduler([mail], { logger })).waitUntilReady()],
  ["FlowRelay", () => closedAfterTest(new echomq.FlowRelay([mail], { logger })).waitUntilReady()],
  ["listQueues", () => echomq.listQueues()],
  ["exportQueues", () => echomq.exportQueues().next()],
  ["importQueues", () => echomq.importQueues(echomq.exportQueues({ connection: "memory:nothing-to-export" }))],
])("%s rejects, and the message ends with the setting for a trial", async (_, call) => {
  await expect(call()).rejects.toMatchObject(NO_STORE);
});

interface Running {
  once(name: "error", listener: (error: unknown) => void): unknown;
  close(): Promise<unknown>;
}

it.each<[string, () => Running]>([
  ["Worker", () => new echomq.Worker("mail", () => {}, { logger })],
  ["BatchWorker", () => new echomq.BatchWorker("mail", () => {}, { logger })],
  ["StreamConsumer", () => new StreamConsumer("mail", "sent", () => {}, { group: "g", from: "start", logger })],
])("a %s stops with that error", async (_, start) => {
  const running = closedAfterTest(start());
  expect(await new Promise((resolve) => running.once("error", resolve))).toMatchObject(NO_STORE);
});

it("an outbox relay stops, and deletes no row", async () => {
  const query = vi.fn((_sql: string) => Promise.resolve({ rows: [] }));
  const relay = new OutboxRelay({ database: { query }, logger });
  expect(await new Promise((resolve) => relay.on("error", resolve))).toMatchObject(NO_STORE);
  await relay.close();
  expect(query.mock.calls.flat().join()).not.toMatch(/DELETE/i);
});

it("the HTTP API and the dashboard reply with an error", async () => {
  const api = closedAfterTest(createHttpApi({ queues: [mail], authorize: () => true, logger }));
  const post = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{"name":"welcome","data":{}}',
  };
  const added = await api.fetch(new Request("http://localhost/queues/mail/jobs", post));
  const dashboard = closedAfterTest(createDashboard({ authorize: () => true }));
  const listed = await dashboard.fetch(new Request("http://localhost/_api/queues"));
  expect(await added.json()).toMatchObject({ status: 500, code: NO_STORE.code });
  expect(await listed.json()).toMatchObject({ message: NO_STORE.message });
});

describe("a process", { tags: "slow" }, () => {
  function run(body: string, env: Record<string, string> = {}) {
    const source = `import * as echomq from "echomq"; const { Queue, Worker } = echomq; ${body}`;
    const options = { cwd: root, env, encoding: "utf8" } as const;
    const { status, stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", source], options);
    return { status, stdout, stderr };
  }

  it("that only constructs producers ends in silence", () => {
    const body = `new Queue(echomq.defineQueue("mail", { jobs: { welcome: {} }, limits: { concurrency: 1 } }));
      new echomq.FlowProducer(); new echomq.Limiter("api", { concurrency: 1 }); new echomq.EventStream("mail", "sent");`;
    expect(run(body)).toEqual({ status: 0, stdout: "", stderr: "" });
  });

  it("with a worker fails, and runs with the setting that ends its log", () => {
    const failed = run('new Worker("mail", () => {});');
    const [, name = "", value = ""] = /(\w+)=(\S+)\n$/.exec(failed.stderr) ?? [];
    expect(failed.status).toBe(1);
    const body = `const worker = new Worker("mail", () => 7); const queue = new Queue("mail");
      console.log(await queue.addAndWait("welcome", {})); await worker.close();`;
    expect(run(body, { [name]: value })).toEqual({ status: 0, stdout: "7\n", stderr: "" });
  });
});
