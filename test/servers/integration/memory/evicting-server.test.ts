/** A server that evicts keys gets no new jobs (docs/operate/sizing.md, "Eviction"). */

import { describe, expect, it, onTestFinished } from "vitest";
import * as echomq from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { Streams } from "../../../../src/low-level.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { run, runJson } from "../../../unit/cli/run.ts";
import { outboxFixture } from "../../../unit/integrations/outbox/outbox-fixture.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { openEngine, recordingPorts, WAYS } from "../valkey/setup-engine.ts";

const { EventStream, FlowProducer, Queue, Worker } = echomq;
const REFUSED = { code: "evicting_server", details: { policy: "allkeys-lru" } };
const JOB = { queueName: "mail", name: "send", data: {} };
const RECORD = { id: "EVT0TRbpcEvoZe", fields: { to: "ada" } };

const setPolicy = (server: TestServer, policy: string) => server.command("CONFIG", "SET", "maxmemory-policy", policy);

async function setup(policy = "allkeys-lru") {
  const server = await ownServer({ tcp: true, config: { maxmemory: "64mb", "maxmemory-policy": policy } });
  const options = { connection: server.url, logger: new RecordingLogger() };
  const allowing = { ...options, connection: `${server.url}?allowEviction=true` };
  const stored = async () => [
    ...((await server.command("KEYS", "emq:*:job:*")) as string[]),
    ...((await server.command("KEYS", "emq:*:stream:*")) as string[]),
  ];
  const reads = async () =>
    Number(/cmdstat_info:calls=(\d+)/.exec(String(await server.command("INFO", "commandstats")))?.[1]);
  return { server, options, allowing, stored, reads };
}

type Options = Awaited<ReturnType<typeof setup>>["options"];
const queueOf = (options: echomq.QueueOptions) => closing(new Queue("mail", options));

async function exported(): Promise<AsyncIterable<Uint8Array>> {
  const connection = "memory:evicting-server";
  await queueOf({ connection }).add("send", {}, { jobId: "exported" });
  return echomq.exportQueues({ connection });
}

async function runScheduler(options: Options): Promise<unknown> {
  const scheduler = await queueOf(options).upsertJobScheduler("send", { pattern: "0 0 1 1 *" });
  return await scheduler.runNow();
}

async function appendDirectly({ connection }: Options): Promise<unknown> {
  const lease = echomq.connect(connection);
  onTestFinished(() => lease.release());
  return await new Streams(lease.engine).append("mail", "sent", RECORD);
}

describe.each<[string, (options: Options) => Promise<unknown>]>([
  ["add", (options) => queueOf(options).add("send", {})],
  ["a delayed add in a lane", (options) => queueOf(options).add("send", {}, { lane: "acme", delay: "1h" })],
  ["an add with retries", (options) => queueOf(options).add("send", {}, { retryOnDisconnect: true })],
  ["addBulk", (options) => queueOf(options).addBulk([1, 2].map((data) => ({ name: "send", data })))],
  ["a flow", (options) => closing(new FlowProducer(options)).add({ ...JOB, children: [JOB] })],
  [
    "a flow across queues",
    (options) => closing(new FlowProducer(options)).add({ ...JOB, children: [{ ...JOB, queueName: "files" }] }),
  ],
  [
    "a message with add",
    (options) => queueOf(options).send("order-1", "paid", {}, { add: { name: "order", data: 1 } }),
  ],
  ["a scheduler's runNow", runScheduler],
  ["a stream's append", (options) => closing(new EventStream("mail", "until", options)).append({ to: "ada" })],
  ["a low-level append", appendDirectly],
  ["an import", async ({ connection }) => await echomq.importQueues(await exported(), { connection })],
])("%s", (_, produce) => {
  it("is refused and stores nothing, until the policy is corrected", async () => {
    const { server, options, stored } = await setup();
    await expect(produce(options)).rejects.toMatchObject({ code: REFUSED.code });
    expect(await stored()).toEqual([]);
    await setPolicy(server, "noeviction");
    await produce(options);
    expect(await stored()).not.toEqual([]);
  });

  it("is accepted with allowEviction, without a warning", { tags: "slow" }, async () => {
    const { allowing, stored } = await setup();
    await produce(allowing);
    expect(await stored()).not.toEqual([]);
    expect(allowing.logger.messages("warn")).toEqual([]);
  });
});

describe.each(WAYS)("with %s", (_name, way) => {
  it("adds that wait together for a corrected policy are stored in order", async () => {
    const { server } = await setup();
    const queue = queueOf({ connection: { ...way, url: server.url }, logger: new RecordingLogger() });
    await expect(queue.add("send", 0)).rejects.toMatchObject(REFUSED);
    await setPolicy(server, "noeviction");
    const adds: Promise<{ id: string }>[] = [];
    for (const data of [1, 2, 3]) {
      adds.push(queue.add("send", data));
      await Promise.resolve();
    }
    const ids = (await Promise.all(adds)).map(({ id }) => id);
    expect(await server.command("ZRANGE", "emq:{mail}:pending", "0", "-1")).toEqual(ids);
  });
});

it("allowEviction is also an option, and takes only a boolean", async () => {
  const { server, options } = await setup();
  await queueOf({ ...options, connection: { url: server.url, allowEviction: true } }).add("send", {});
  const strict = queueOf({ ...options, connection: `${server.url}?allowEviction=false` });
  await expect(strict.add("send", {})).rejects.toMatchObject(REFUSED);
  expect(() => new Queue("mail", { connection: `${server.url}?allowEviction=yes` })).toThrow("true or false");
});

it.each([
  ["has no maxmemory", ["CONFIG", "SET", "maxmemory", "0"]],
  ["forbids INFO", ["ACL", "SETUSER", "default", "-info"]],
])("a server that %s is accepted", async (_, setting) => {
  const { server, options, stored } = await setup();
  await server.command(...setting);
  await queueOf(options).add("send", {});
  expect(await stored()).toHaveLength(1);
});

it("the policy is read with INFO, because managed services forbid CONFIG", async () => {
  const { server, options } = await setup();
  await server.command("ACL", "SETUSER", "default", "-config");
  await expect(queueOf(options).add("send", {})).rejects.toMatchObject({ code: "evicting_server" });
});

describe("a policy that changes after connecting", () => {
  async function connected() {
    const found = await setup("noeviction");
    const ports = recordingPorts();
    const time = { skippedMs: 0 };
    const clock = { ...ports.clock, now: () => ports.clock.now() + time.skippedMs };
    const engine = openEngine({ connection: found.server.url, ports: { ...ports, clock } });
    const queue = queueOf({ connection: engine });
    await queue.add("send", {});
    await setPolicy(found.server, "allkeys-lru");
    return { ...found, time, engine, queue };
  }

  it("costs no read for a minute, and is then noticed with the next add", async () => {
    const { time, queue, reads } = await connected();
    const before = await reads();
    time.skippedMs = 30_000;
    for (let count = 0; count < 20; count++) await queue.add("send", {});
    expect(await reads(), "only this test's own read").toBe(before + 1);
    time.skippedMs = 60_000;
    await queue.add("send", {});
    await expect(queue.add("send", {})).rejects.toMatchObject(REFUSED);
  });

  it("is noticed at once after a reconnect", async () => {
    const { server, engine, queue } = await connected();
    const down = new Promise((resolve) => engine.onState(resolve));
    await server.command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    await down;
    await expect(queue.add("send", {})).rejects.toMatchObject(REFUSED);
  });
});

describe("stored work", () => {
  it("runs with its steps, messages and children", async () => {
    const { options, allowing } = await setup();
    const { id } = await queueOf(allowing).add("order", {}, { keepResult: "1m" });
    const parent = await queueOf(allowing).add("report", {}, { keepResult: "1m" });
    const ran: string[] = [];
    const handler: echomq.Handler = async ({ name }, context) => {
      const page = { ...JOB, name: "page", children: [{ ...JOB, name: "chart" }] };
      if (name === "report") return await context.children.run({ page });
      if (name !== "order") return ran.push(name) && name;
      const { step } = context;
      await step.add("tell", JOB);
      return [await step.call("pack", { ...JOB, name: "pack" }), await step.wait("approve", { timeout: "1h" })];
    };
    closing(new Worker("mail", handler, { ...options, attempts: 1 }));
    const queue = queueOf(options);
    await queue.send(id, "approve", "yes");
    expect(await queue.result(id)).toMatchObject(["pack", expect.anything()]);
    expect(await queue.result(parent.id)).toEqual({ page: "page" });
    expect(ran.sort()).toEqual(["chart", "pack", "page", "send"]);
  });

  it("whose handler adds a job waits without using an attempt, and says why", { tags: "slow" }, async () => {
    const { server, options, allowing } = await setup();
    const backlog = Array.from({ length: 12 }, () => ({ name: "invoice", data: {}, opts: { attempts: 1 } }));
    await queueOf(allowing).addBulk(backlog);
    const queue = queueOf(options);
    closing(
      new Worker("mail", async ({ name }) => void (name === "invoice" && (await queue.add("send", {}))), options),
    );
    await until(() => options.logger.messages("warn").some((line) => /postponed.*evicts keys.*noeviction/.test(line)));
    await setPolicy(server, "noeviction");
    await until(async () => (await queue.getOverview()).completedTotal === 24);
    expect((await queue.getOverview()).deadTotal).toBe(0);
  });

  it("includes a scheduler, which stays due until the policy is corrected", { tags: "slow" }, async () => {
    const { server, options, stored } = await setup();
    const worker = closing(new Worker("mail", () => {}, options));
    const [refusal, completed] = [
      new Promise((resolve) => worker.on("error", resolve)),
      new Promise((resolve) => worker.once("completed", resolve)),
    ];
    await queueOf(options).upsertJobScheduler("digest", { pattern: "0 0 1 1 *", immediately: true });
    expect(await refusal).toMatchObject(REFUSED);
    expect(await stored()).toEqual([]);
    await setPolicy(server, "noeviction");
    expect(await completed).toMatchObject({ name: "digest" });
  });
});

it("an outbox relay keeps its rows, and relays them once the policy is corrected", { tags: "slow" }, async () => {
  const { server, options } = await setup();
  const outbox = outboxFixture();
  outbox.add("mail", [1, 2, 3]);
  const { relay, errors, failed } = outbox.start(openEngine({ connection: server.url }));
  await until(() => errors.length > 1);
  expect({ error: errors[0], failed, stats: await relay.stats() }).toMatchObject({
    error: REFUSED,
    failed: [],
    stats: { pending: 3, relayed: 0 },
  });
  await setPolicy(server, "noeviction");
  await until(async () => (await relay.stats()).relayed === 3);
  expect((await queueOf(options).getJobs("pending", 0, 9, true)).map(({ data }) => data)).toEqual([1, 2, 3]);
});

it("the BullMQ backend's adds pass, with one warning", async () => {
  const ports = recordingPorts();
  const engine = openEngine({ connection: (await setup()).server.url, ports });
  // The server rejects these for their missing keys, so they have reached it.
  for (let count = 0; count < 2; count++) await expect(engine.act("PUT", [], [])).rejects.toThrow("PUT takes");
  expect(ports.logger.lines).toMatchObject([{ level: "warn", fields: { code: "EVICTION_POLICY" } }]);
});

describe("tools", () => {
  const post = (body: object) => ({
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });

  it("the HTTP API asks its client to try again", async () => {
    const { options } = await setup();
    const api = createHttpApi({ queues: [queueOf(options)], authorize: () => true, logger: options.logger });
    const response = await api.fetch(new Request("http://localhost/queues/mail/jobs", post({ name: "send", data: 1 })));
    expect(await response.json()).toMatchObject({ status: 503, code: REFUSED.code, mayHaveStored: false });
  });

  it("the dashboard shows the refusal", async () => {
    const { server, allowing } = await setup();
    await queueOf(allowing).add("send", {});
    const dashboard = closing(createDashboard({ connection: server.url, authorize: () => true }));
    const action = post({ queue: "mail", name: "send", payload: "{}" });
    const response = await dashboard.fetch(new Request("http://localhost/_api/addJob", action));
    expect([response.status, await response.json()]).toMatchObject([503, { code: REFUSED.code }]);
  });

  it("the CLI refuses an add, and status reports the server once, unless the URL allows it", async () => {
    const { server, allowing, stored } = await setup();
    const env = { ECHOMQ_URL: server.url };
    for (const name of ["mail", "files"]) await closing(new Queue(name, allowing)).add("send", {}, { delay: "1h" });
    await until(async () => (await echomq.listQueues({ connection: server.url })).length === 2);
    const added = await run(["add", "mail", "send", "{}"], { env });
    expect(added).toMatchObject({ code: 1, err: expect.stringContaining("allowEviction=true") as unknown });
    expect(await stored()).toHaveLength(2);
    const problem = { code: REFUSED.code, message: expect.stringContaining("allkeys-lru") as unknown };
    const report = { code: 1, json: { problems: [problem] } };
    expect(await runJson(["status"], { env })).toMatchObject(report);
    expect(await runJson(["status", "--ignore", "low_memory"], { env })).toMatchObject(report);
    const healthy = { code: 0, json: { problems: [] } };
    expect(await runJson(["status"], { env: { ECHOMQ_URL: allowing.connection } })).toMatchObject(healthy);
    await setPolicy(server, "noeviction");
    expect(await runJson(["status"], { env })).toMatchObject(healthy);
  });
});
