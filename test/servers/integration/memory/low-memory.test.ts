/** What workers and operators see on a server that is nearly full, with the shipped ACL users. */

import { describe, expect, it, onTestFinished } from "vitest";
import { metricsText } from "../../../../src/cli/metrics/metrics-text.ts";
import { readQueue } from "../../../../src/cli/metrics/queue-reading.ts";
import { type Handler, type JobOptions, Queue, Worker, type WorkerOptions } from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { until } from "../../../support/until.ts";
import { run, runJson } from "../../../unit/cli/run.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { openEngine, recordingPorts } from "../valkey/setup-engine.ts";
import { documents, fillTo, handlers } from "./full-server.ts";

const LARGE = 500_000;

/** Runs workflows of these sizes in order, beside 20 MB of other data. */
async function setup(sizes: readonly number[], options: readonly JobOptions[] = [], policy = "noeviction") {
  const server = await ownServer({ tcp: true, config: { "maxmemory-policy": policy } });
  for (const rule of rulesWith([], "documents")) await server.command(...rule);
  await server.command("SETRANGE", "other", "20000000", "x");
  const urlOf = (user: string) => server.url.replace("//", `//${user}:${PASSWORD}@`);
  const queue = closing(new Queue(documents, { connection: server.url, logger: recordingPorts().logger }));
  const added = await queue.addBulk(sizes.map((data, at) => ({ name: "convert", data, opts: options[at] ?? {} })));
  const first = new Worker(documents, handlers, {
    connection: server.url,
    logger: recordingPorts().logger,
    concurrency: 1,
  });
  await until(() =>
    queue.getOverview().then(({ completedTotal, deadTotal }) => completedTotal + deadTotal === sizes.length),
  );
  await first.close();
  const ids = added.map(({ id }) => id);
  /** Starts an idle worker at this share, and returns what it logs after its first round. */
  const watchAt = async (share: number, more: Pick<WorkerOptions, "workflowHistory"> = {}) => {
    await fillTo(server, share);
    const { logger } = recordingPorts();
    const worker = closing(new Worker(documents, handlers, { connection: urlOf("worker"), logger, ...more }));
    const codes = () => logger.lines.flatMap(({ fields }) => fields["code"] ?? []);
    await until(() => codes().length > 0);
    await worker.close();
    expect(await server.command("ACL", "LOG")).toEqual([]);
    return codes();
  };
  return { server, queue, ids, urlOf, watchAt, states: () => Promise.all(ids.map((id) => queue.getState(id))) };
}

it("a warning names the share of the results that its worker keeps", { tags: "slow" }, async () => {
  const server = await ownServer({ tcp: true });
  await server.command("CONFIG", "SET", "maxmemory", "20000000");
  const queue = closing(new Queue("reports", { connection: server.url }));
  const report = (data: number, opts: JobOptions) => ({ name: "render", data, opts });
  await queue.addBulk([report(3e6, { keepResult: "1h" }), report(2e6, { keepResult: "1h" }), report(1e6, {})]);
  await server.command("SETRANGE", "other", "11000000", "x");
  const { logger } = recordingPorts();
  const render: Handler = ({ data }, { step }) => step.run("render", () => 1).then(() => "x".repeat(Number(data)));
  closing(new Worker("reports", render, { connection: server.url, logger, concurrency: 1 }));
  const warning = () => logger.lines.find(({ fields }) => String(fields["code"]).startsWith("MEMORY"))?.message;
  await until(() => warning() !== undefined);
  expect(warning()).toMatch(/This worker's kept results take (?:15|25)%: shorten keepResult/);
});

describe("the index of the history", () => {
  const INDEX = "emq:{documents}:gindex:history";

  it("loses the expiry of release 0.7.0 on a full server, and keeps its entries", { tags: "slow" }, async () => {
    const { server, watchAt } = await setup([10, 10, 10]);
    const entries = await server.command("ZRANGE", INDEX, "0", "-1", "WITHSCORES");
    await server.command("PEXPIRE", INDEX, "600000");
    await watchAt(1.2);
    expect(await server.command("PTTL", INDEX)).toBe(-1);
    expect(await server.command("ZRANGE", INDEX, "0", "-1", "WITHSCORES")).toEqual(entries);
  });

  it.each([10_000, 10_001])("loses it with %i entries", { tags: "slow" }, async (count) => {
    const server = await ownServer();
    await server.command("EVAL", "for i=1,ARGV[1] do redis.call('ZADD',KEYS[1],i,i) end", "1", INDEX, String(count));
    await server.command("PEXPIRE", INDEX, "600000");
    closing(new Worker(documents, handlers, { connection: server.url }));
    await until(async () => (await server.command("PTTL", INDEX)) === -1);
    expect(await server.command("ZCARD", INDEX)).toBe(count);
  });
});

describe.each(["noeviction", "volatile-lru"])("a worker under %s", (policy) => {
  it("only warns below 90% or with a history of its own, and otherwise deletes the oldest until there is room", {
    tags: "slow",
  }, async () => {
    const { queue, watchAt, states } = await setup(Array(12).fill(LARGE), [], policy);
    expect(await watchAt(0.84)).toEqual(["MEMORY_LOW"]);
    expect(await watchAt(1.1, { workflowHistory: { count: 1000, age: "7d" } })).toEqual(["MEMORY_FULL"]);
    expect(await states()).not.toContain("absent");
    expect(await watchAt(0.94)).toContain("HISTORY_EXPIRED");
    expect((await states()).join(" ")).toMatch(/^(?:absent )+(?:completed ?){5,}$/);
    const memory = await queue.getMemory();
    expect(memory!.usedBytes / memory!.maxBytes).toBeLessThan(0.9);
  });

  it("leaves dead jobs, kept jobs and kept results on a full server", { tags: "slow" }, async () => {
    const options = [{ attempts: 1 }, { removeOnComplete: { age: "1d" } }, { keepResult: "1h" }] as const;
    const { queue, ids, watchAt, states } = await setup([LARGE + 1, LARGE, LARGE], options, policy);
    expect(await watchAt(1.2)).toEqual(["MEMORY_FULL", "HISTORY_EXPIRED"]);
    expect(await states()).toEqual(["dead", "completed", "absent"]);
    // A kept result expires, so the server itself may evict it.
    if (policy === "noeviction") expect(await queue.result(ids[2]!)).toBe("converted");
  });

  it("finds one large workflow among small ones, and then leaves the small history alone", {
    tags: "slow",
  }, async () => {
    const { watchAt, states } = await setup([10, LARGE, ...Array(30).fill(10)], [], policy);
    await watchAt(1.2);
    expect(await watchAt(1.2)).toEqual(["MEMORY_FULL"]);
    expect(await states()).toEqual(["absent", "absent", ...Array(30).fill("completed")]);
  });
});

describe("an operator", () => {
  it("sees the bytes by state in the doctor and the dashboard, and the totals in both sets of metrics", {
    tags: "slow",
  }, async () => {
    const { server, queue, urlOf } = await setup([LARGE + 1, LARGE, LARGE], [{ attempts: 1 }]);
    const untyped = closing(new Queue("documents", { connection: server.url }));
    const waiting = (at: number) => ({
      name: "scan",
      data: "x".repeat(at < 10 ? 1 : 10_000),
      opts: { lane: `${at < 10}` },
    });
    await untyped.addBulk(Array.from({ length: 40 }, (_, at) => waiting(at)));
    await fillTo(server, 0.85);
    const sizes = [
      { queue: "documents", state: "completed", jobs: 2, bytes: expect.closeTo(2 * LARGE, -5) },
      { queue: "documents", state: "dead", jobs: 1, bytes: expect.closeTo(LARGE, -5) },
      { queue: "documents", state: "pending", jobs: 40, bytes: expect.closeTo(320_000, -5) },
    ];
    for (const user of ["reader", "operator"])
      expect((await runJson(["doctor", "documents", "--url", urlOf(user)])).json).toMatchObject({ memory: { sizes } });

    const dashboard = closing(createDashboard({ connection: urlOf("reader"), authorize: () => true }));
    const read = async (name: string): Promise<unknown> =>
      (await dashboard.fetch(new Request(`http://localhost/_api/${name}?input={}`))).json();
    const { maxBytes } = (await queue.getMemory())!;
    expect(await read("sizes")).toEqual(sizes);
    expect(await read("overview")).toMatchObject({ lowMemory: { maxBytes } });

    const metrics = prometheusMetrics({ queues: [queue], timeoutMs: 60_000 });
    onTestFinished(() => metrics.stop());
    const reading = await readQueue(openEngine({ connection: urlOf("reader") }), "documents", 0);
    for (const text of [await metrics.text(), metricsText(new Map([["documents", reading]]))]) {
      expect(text).toContain(`echomq_queue_memory_max_bytes{queue="documents"} ${maxBytes}\n`);
      expect(Number(/used_bytes\{queue="documents"\} (\d+)/.exec(text)?.[1]) / maxBytes).toBeCloseTo(0.85, 1);
    }
  });

  it("sees a full server once among the dashboard's problems", { tags: "slow" }, async () => {
    const { server } = await setup([10]);
    await closing(new Queue("mail", { connection: server.url })).add("send", {});
    await fillTo(server, 1.05);
    const dashboard = closing(createDashboard({ connection: server.url, authorize: () => true }));
    const overview = async () =>
      (await dashboard.fetch(new Request("http://localhost/_api/overview?input={}"))).json() as Promise<
        Record<string, unknown>
      >;
    await until(() => overview().then(({ isPartial, isChecking }) => !isPartial && !isChecking));
    expect(await overview()).toMatchObject({ problems: [{ code: "memory_full" }], problemCount: 1 });
  });

  it("frees a full server by following the error of another queue", { tags: "slow" }, async () => {
    const { server } = await setup(Array(8).fill(LARGE));
    const mail = closing(new Queue("mail", { connection: server.url })).on("error", () => {});
    await mail.add("send", {});
    await fillTo(server, 1.08);
    await expect(mail.add("send", {})).rejects.toThrow("echomq doctor <queue>");
    const env = { ECHOMQ_URL: server.url };
    expect((await run(["ping"], { env })).out).toContain("refuses new jobs");
    const { out } = await run(["doctor", "mail"], { env });
    expect(out).toMatch(/refuses new jobs that do not fit\n {2}about 4\.\d+ MB {2}documents: 8 completed jobs\n/);
    await run([.../echomq (clean .*)/.exec(out)![1]!.split(" "), "--yes"], { env });
    await mail.add("send", {});
  });

  it("is not advised to delete jobs that would free next to nothing", { tags: "slow" }, async () => {
    const { server, queue, ids } = await setup([LARGE + 1, 10], [{ attempts: 1 }]);
    await fillTo(server, 1.08);
    const report = async () => (await run(["doctor", "documents", "--url", server.url])).out;
    expect(await report()).toContain("echomq clean documents --state dead");
    await queue.remove(ids[0]!);
    expect(await report()).not.toMatch(/drain|echomq clean/);
    expect(await report()).toContain("raise maxmemory");
  });

  it("finds one large job among many queues with more jobs", { tags: "slow" }, async () => {
    const { server } = await setup([LARGE]);
    for (let tenant = 0; tenant < 50; tenant++) {
      const queue = closing(new Queue(`tenant-${tenant}`, { connection: server.url }));
      await queue.addBulk([1, 2].map((data) => ({ name: "send", data })));
    }
    await fillTo(server, 0.95);
    const { out } = await run(["doctor", "tenant-0", "--url", server.url]);
    expect(out).toContain("documents: one completed job");
    expect(out.match(/^ {2}about .* jobs?$/gm)).toHaveLength(50);
  });

  it("is told that nothing is watched without a limit or without INFO", { tags: "slow" }, async () => {
    const { server, queue } = await setup([10]);
    const expectOff = async () => {
      expect(await queue.getMemory()).toBeUndefined();
      expect(await run(["doctor", "documents", "--url", server.url])).toMatchObject({
        code: 0,
        out: expect.stringContaining("memory: not watched"),
      });
    };
    await expectOff();
    await fillTo(server, 0.95);
    await server.command("ACL", "SETUSER", "default", "-info");
    await expectOff();
  });
});
