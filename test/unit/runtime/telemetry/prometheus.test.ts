/** Metrics of Prometheus, with the real client: what a scrape reads of a process and of a queue. */

import { AggregatorRegistry, Registry } from "prom-client";
import { expect, it, onTestFinished, vi } from "vitest";
import { queueMetrics } from "../../../../src/cli/metrics/queue-reading.ts";
import { connect, Queue, Worker } from "../../../../src/index.ts";
import { peerPackage } from "../../../../src/runtime/platform/peer-package.ts";
import { type PrometheusOptions, prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";

/** A queue of its own in memory, and metrics that end with the test. */
function setup(name: string, options: PrometheusOptions = {}) {
  const connection = `memory:${name}`;
  const queue = new Queue(name, { connection });
  const metrics = prometheusMetrics({ queues: [queue], ...options });
  onTestFinished(async () => {
    metrics.stop();
    await queue.close();
  });
  return { connection, queue, metrics };
}

/** The samples of one queue: `{state="dead"}` and its like, without the queue itself, to the value. */
function samples(text: string, metric: string, queue: string): Record<string, number> {
  const found: Record<string, number> = {};
  for (const line of text.split("\n")) {
    const match = /^(\w+)\{([^}]*)\} (\S+)$/.exec(line);
    if (match?.[1] !== metric || !match[2]?.includes(`queue="${queue}"`)) continue;
    const labels = match[2].split(",").filter((label) => !label.startsWith("queue="));
    found[labels.join(",")] = Number(match[3]);
  }
  return found;
}

it("escapes the control characters of a queue's name in every metric", async () => {
  const queue = new Queue("red\u001b", { connection: "memory:escaped" });
  const metrics = prometheusMetrics({ queues: [queue] });
  onTestFinished(() => queue.close().then(() => metrics.stop()));
  await queue.add("a", {});
  const text = await metrics.text();
  expect(text).not.toContain("\u001b");
  const totals = ["echomq_process_jobs_added_total", "echomq_queue_up"];
  expect(totals.map((name) => Object.values(samples(text, name, "red\\\\u001b")))).toEqual([[1], [1]]);
});

it("counts this process's jobs by queue and outcome", async () => {
  const { connection, queue, metrics } = setup("counted");
  const job = await queue.add("a", "good");
  await queue.add("a", "good", { id: job.id });
  await queue.add("a", "bad", { attempts: 2, backoff: 1 });
  const worker = new Worker(
    "counted",
    (one) => {
      if (one.data === "bad") throw new Error("no");
    },
    { connection },
  );
  await new Promise<void>((resolve) =>
    worker.on("failed", (_, __, outcome) => (outcome === "dead" ? resolve() : undefined)),
  );
  await worker.close();
  const text = await metrics.text();
  const of = (metric: string) => samples(text, `echomq_process_${metric}`, "counted");
  expect(of("jobs_added_total")).toEqual({ 'outcome="added"': 2, 'outcome="duplicate"': 1 });
  expect(of("jobs_completed_total")).toEqual({ "": 1 });
  expect(of("jobs_failed_total")).toEqual({ 'outcome="scheduled"': 1, 'outcome="dead"': 1 });
  expect(of("handler_seconds_count")).toEqual({ 'outcome="completed"': 1, 'outcome="failed"': 2 });
  expect(of("wait_seconds_count")).toEqual({ "": 2 });
  expect(text).toContain("# TYPE echomq_process_leases_lost_total counter");
});

it("writes valid Prometheus text for any queue name", async () => {
  const { queue, metrics } = setup('a "b" \\c\nd ü');
  await queue.add("a", 1);
  const lines = (await metrics.text()).split("\n").filter((line) => line !== "");
  const sample =
    /^[a-zA-Z_:][a-zA-Z0-9_:]*(?:\{(?:[a-z_]+="(?:[^"\\\n]|\\[\\"n])*",?)*\})? [-+.0-9eE]+$|^# (?:HELP|TYPE) /;
  expect(lines.filter((line) => !sample.test(line) && !line.endsWith("Inf"))).toEqual([]);
  expect(lines).toContain('echomq_queue_jobs{queue="a \\"b\\" \\\\c\\nd ü",state="pending"} 1');
});

it("rereads its queues for each scrape", async () => {
  const { queue, metrics } = setup("read");
  await queue.add("a", 1);
  await queue.add("a", 1, { lane: "x" });
  await queue.add("a", 1, { delay: "1h" });
  const of = async (metric: string) => samples(await metrics.text(), `echomq_queue_${metric}`, "read");
  const states = { 'state="active"': 0, 'state="awaiting_children"': 0, 'state="dead"': 0 };
  expect(await of("jobs")).toEqual({ ...states, 'state="pending"': 2, 'state="scheduled"': 1 });
  expect(await of("up")).toEqual({ "": 1 });
  expect(await of("paused")).toEqual({ "": 0 });
  expect(await of("workers")).toEqual({ "": 0 });
  expect((await of("oldest_pending_seconds"))[""]).toBeGreaterThanOrEqual(0);
  await queue.drain({ lanes: true });
  await queue.pause();
  expect(await of("jobs")).toEqual({ ...states, 'state="pending"': 0, 'state="scheduled"': 1 });
  expect(await of("paused")).toEqual({ "": 1 });
  expect(await of("oldest_pending_seconds")).toEqual({ "": 0 });
});

it("reads a queue once for a scrape, whatever the number of its metrics", async () => {
  let reads = 0;
  const zeros = {
    pending: 0,
    lanes: 0,
    active: 0,
    scheduled: 0,
    awaiting_children: 0,
    dead: 0,
    completed: 4,
    failed: 2,
  };
  const { metrics } = setup("once", {
    queues: [
      {
        name: "once",
        getJobCounts: () => {
          reads++;
          return Promise.resolve(zeros);
        },
        oldestPendingAge: () => Promise.resolve(1500),
        isPaused: () => Promise.resolve(false),
        workers: () => Promise.resolve([1, 2]),
      },
    ],
  });
  const text = await metrics.text();
  expect(reads).toBe(1);
  expect(samples(text, "echomq_queue_oldest_pending_seconds", "once")).toEqual({ "": 1.5 });
  expect(samples(text, "echomq_queue_jobs_completed", "once")).toEqual({ "": 4 });
  expect(samples(text, "echomq_queue_jobs_died", "once")).toEqual({ "": 2 });
  expect(samples(text, "echomq_queue_workers", "once")).toEqual({ "": 2 });
  await metrics.text();
  expect(reads).toBe(2);
});

it("shows a queue as down, without its counts, if its server is unreachable or rejects the read", async () => {
  const never = () => new Promise<never>(() => {});
  const refuses = () => Promise.reject(new Error("NOAUTH"));
  const queueOf = (name: string, send: () => Promise<never>) => ({
    name,
    getJobCounts: send,
    oldestPendingAge: send,
    isPaused: send,
    workers: send,
  });
  const { metrics } = setup("down", { queues: [queueOf("silent", never), queueOf("shut", refuses)], timeoutMs: 5 });
  const text = await metrics.text();
  for (const name of ["silent", "shut"]) {
    expect(samples(text, "echomq_queue_up", name)).toEqual({ "": 0 });
    expect(samples(text, "echomq_queue_jobs", name)).toEqual({});
  }
});

it("registers with the caller's registry, and unregisters when stopped", async () => {
  const registry = new Registry();
  const { metrics, queue } = setup("registered", { registry });
  await queue.add("a", 1);
  expect(await registry.metrics()).toContain('echomq_queue_jobs{queue="registered",state="pending"} 1');
  expect(metrics.contentType).toMatch(/^text\/plain/);
  metrics.stop();
  expect((await registry.metrics()).trim()).toBe("");
  expect(registry.getMetricsAsArray()).toEqual([]);
});

it("rejects invalid options", () => {
  const rejected = expect.objectContaining({ code: "invalid_option" }) as Error;
  for (const buckets of [[], [0], [2, 1], [1, 1], [Number.NaN]]) {
    expect(() => prometheusMetrics({ buckets })).toThrow(rejected);
  }
  expect(() => prometheusMetrics({ timeoutMs: 0 })).toThrow(rejected);
  const unknown = { register: new Registry() } as PrometheusOptions;
  expect(() => prometheusMetrics(unknown)).toThrow(expect.objectContaining({ code: "unknown_option" }));
});

it("serves the command line without a queue of its own", async () => {
  const { engine } = connect("memory:of-the-command");
  const metrics = queueMetrics(engine, "of-the-command");
  if (typeof metrics === "string") throw new Error(metrics);
  onTestFinished(() => metrics.stop());
  expect(samples(await metrics.text(), "echomq_queue_up", "of-the-command")).toEqual({ "": 1 });
});

/** Loads the client in a project that has these packages, each of which is a module or the error that it throws. */
function clientAmong(packages: Record<string, string | Error>): unknown {
  return peerPackage("prom-client", "echomq/prometheus", (name) => {
    const found = packages[name] ?? new Error(`Cannot find module '${name}'`);
    if (found instanceof Error) throw found;
    return found;
  });
}

it("loads either client, and prefers prom-client", () => {
  expect(clientAmong({ "@prometheus-io/client": "new" })).toBe("new");
  expect(clientAmong({ "@prometheus-io/client": "new", "prom-client": "old" })).toBe("old");
  const yarnError = new Error("echomq tried to access prom-client (a peer dependency) but it isn't provided");
  expect(clientAmong({ "@prometheus-io/client": "new", "prom-client": yarnError })).toBe("new");
});

it("says what to install if both clients are missing", () => {
  expect(() => clientAmong({})).toThrow(
    expect.objectContaining({
      code: "missing_peer",
      message: "echomq/prometheus needs the package @prometheus-io/client: npm install @prometheus-io/client",
      details: { package: "prom-client" },
    }),
  );
});

it.each(["prom-client", "@prometheus-io/client"])("rethrows the error of a %s that lacks a dependency", (name) => {
  const inner = new Error("Cannot find module 'tdigest'");
  expect(() => clientAmong({ [name]: inner })).toThrow(inner);
});

it("starts failure counters at zero, and exports lifetime totals as counters", async () => {
  const { connection, queue, metrics } = setup("zero");
  const before = await metrics.text();
  expect(samples(before, "echomq_process_leases_lost_total", "zero")).toEqual({ "": 0 });
  expect(Object.values(samples(before, "echomq_process_jobs_failed_total", "zero"))).toEqual([0, 0]);
  await queue.add("a", {});
  const worker = new Worker("zero", () => {}, { connection });
  await new Promise((resolve) => worker.on("completed", resolve));
  await worker.close();
  expect(await metrics.text()).toContain("# TYPE echomq_queue_died_jobs_total counter");
  expect(samples(await metrics.text(), "echomq_queue_completed_jobs_total", "zero")).toEqual({ "": 1 });
});

it("a cluster registry sums process metrics, but not queue metrics", async () => {
  const { connection, queue, metrics } = setup("cluster");
  await queue.add("a", 1);
  const worker = new Worker("cluster", () => {}, { connection });
  await new Promise((resolve) => worker.on("completed", resolve));
  await worker.close();
  await queue.add("a", 1);
  const one = await metrics.registry.getMetricsAsJSON();
  const text = await AggregatorRegistry.aggregate([one, one, one]).metrics();
  expect(samples(text, "echomq_process_jobs_completed_total", "cluster")).toEqual({ "": 3 });
  expect(samples(text, "echomq_queue_completed_jobs_total", "cluster")).toEqual({ "": 1 });
  expect(samples(text, "echomq_queue_jobs", "cluster")).toMatchObject({ 'state="pending"': 1 });
});

it("removes a queue's series five minutes after the first scrape that follows its last close", async () => {
  const { connection, queue, metrics } = setup("gone");
  const scrapeAfter = async (minutes: number) => {
    vi.setSystemTime(Date.now() + minutes * 60_000);
    return await metrics.text();
  };
  onTestFinished(() => void vi.useRealTimers());
  await queue.add("bad", 1, { attempts: 1 });
  await queue.add("good", 1);
  const worker = new Worker("gone", { good() {}, bad: () => Promise.reject(new Error("no")) }, { connection });
  await new Promise((resolve) => worker.on("completed", resolve));
  await queue.close();
  expect(await metrics.text()).not.toContain("echomq_queue_up{");
  await scrapeAfter(10);
  vi.useRealTimers();
  await worker.close();
  for (const minutes of [10, 4]) {
    expect(samples(await scrapeAfter(minutes), "echomq_process_jobs_completed_total", "gone")).toEqual({ "": 1 });
  }
  expect(await scrapeAfter(1)).not.toContain('queue="gone"');
});

it("keeps the series of a queue that is opened again", async () => {
  const { connection, queue, metrics } = setup("again");
  await queue.add("a", 1);
  await queue.close();
  await metrics.text();
  const again = new Queue("again", { connection });
  onTestFinished(() => again.close());
  await new Queue("again", { connection }).close();
  await metrics.text();
  vi.setSystemTime(Date.now() + 600_000);
  onTestFinished(() => void vi.useRealTimers());
  expect(samples(await metrics.text(), "echomq_process_jobs_added_total", "again")).toEqual({ 'outcome="added"': 1 });
});
