/** `echomq metrics` over HTTP, and the recipe for scaling from zero. */

import { readFileSync } from "node:fs";
import { Queue as BullQueue } from "bullmq";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { runCli } from "../../../../src/cli/cli.ts";
import { queueMetrics } from "../../../../src/cli/metrics/queue-reading.ts";
import { Queue, Worker } from "../../../../src/index.ts";
import { createBackend } from "../../../../src/integrations/bullmq/index.ts";
import type { PrometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { until } from "../../../support/until.ts";
import { fakeHost } from "../fake-host.ts";
import { setupStore } from "../store.ts";

async function setup(...args: string[]) {
  const store = setupStore();
  const host = fakeHost({ env: { ECHOMQ_URL: "valkey://store" } });
  const ended = runCli(["metrics", "--port", "0", "--json", ...args], host, store.openEngine);
  await until(() => host.stdout() !== "");
  const { url } = JSON.parse(host.stdout()) as { url: string };
  onTestFinished(async () => {
    host.interrupt("SIGTERM");
    expect(await ended).toBe(0);
  });
  const get = (path: string) => fetch(new URL(path, url));
  const demand = async (path = "/queues/mail") => (await (await get(path)).json()) as Record<string, number>;
  const samples = async () => samplesOf(await (await get("/metrics")).text());
  const add = (count: number, opts = {}) =>
    store.queue.addBulk(Array.from({ length: count }, () => ({ name: "send", data: {}, opts })));
  return { ...store, host, url, get, demand, samples, add };
}

const samplesOf = (text: string) => text.split("\n").filter((line) => line.startsWith("echomq_"));

describe("/metrics", () => {
  it("reports a queue as a worker's metrics do", async () => {
    const { engine, samples, add, addDead } = await setup();
    await addDead();
    await add(2, { delay: "1h" });
    const metrics = queueMetrics(engine, "mail") as PrometheusMetrics;
    onTestFinished(() => metrics.stop());
    const ofWorker = samplesOf(await metrics.text()).filter((line) => /^echomq_queue_(?!jobs_)/.test(line));
    expect((await samples()).sort()).toEqual([...ofWorker, 'echomq_queue_runnable_jobs{queue="mail"} 0'].sort());
  });

  it("reports only the busiest lanes, with their names escaped", async () => {
    const { queue, samples, add } = await setup("--lanes", "2");
    await Promise.all([add(1, { lane: "small" }), add(3, { lane: 'a"b\\\nc' }), add(2, { lane: "paused" })]);
    await queue.lane("paused").pause();
    expect((await samples()).filter((line) => /lane_pending|runnable/.test(line))).toEqual([
      'echomq_queue_runnable_jobs{queue="mail"} 4',
      String.raw`echomq_lane_pending_jobs{queue="mail",lane="a\"b\\\nc"} 3`,
      'echomq_lane_pending_jobs{queue="mail",lane="paused"} 2',
      String.raw`echomq_lane_runnable_jobs{queue="mail",lane="a\"b\\\nc"} 3`,
      'echomq_lane_runnable_jobs{queue="mail",lane="paused"} 0',
    ]);
  });
});

it("escapes control characters, and keeps a lane apart from one that is named like its escape", async () => {
  const { samples, add } = await setup();
  await Promise.all([add(2, { lane: "é\u001b\r\u202e" }), add(1, { lane: "é\\u001b\r\u202e" })]);
  expect((await samples()).filter((line) => line.includes("lane_pending"))).toEqual([
    'echomq_lane_pending_jobs{queue="mail",lane="é\\\\u001b\\\\u000d\\\\u202e"} 2',
    'echomq_lane_pending_jobs{queue="mail",lane="é\\\\u005cu001b\\\\u000d\\\\u202e"} 1',
  ]);
});

it("reports an outage instead of an empty queue", async () => {
  const { engine, get, samples } = await setup();
  await samples();
  failCalls(engine, "command", { error: new Error("connection lost") });
  expect(await samples()).toEqual(['echomq_queue_up{queue="mail"} 0']);
  expect([(await get("/queues/mail")).status, (await get("/livez")).status]).toEqual([503, 200]);
});

it("fails a scrape during an outage if it knows no queue to report as down", async () => {
  const { engine, get } = await setup();
  const recover = failCalls(engine, "command", { error: new Error("connection lost") });
  expect((await get("/metrics")).status).toBe(503);
  recover();
  expect((await get("/metrics")).status).toBe(200);
});

it("rejects bad paths and unlisted queues, and reports a listed one before it exists", async () => {
  const { url, get, demand, run } = await setup("--queue", "new/ü");
  expect(await demand("/queues/new%2F%C3%BC")).toEqual({ queue: "new/ü", runnable: 0, active: 0, demand: 0 });
  const paths = ["/queues/mail", "/", "/queues/%", "/queues/a%7Bb"];
  expect(await Promise.all(paths.map(async (path) => (await get(path)).status))).toEqual([404, 404, 400, 400]);
  expect((await run(["metrics", "--port", new URL(url).port])).err).toContain("[port_in_use]");
});

it("covers queues of the BullMQ backend, with their pauses and rate limits", async () => {
  const { engine, demand, samples } = await setup();
  const queue = new BullQueue("orders", { prefix: "shop", connection: {} }, createBackend({ connection: engine }));
  onTestFinished(() => queue.close());
  await queue.addBulk([1, 2, 3].map((priority) => ({ name: "a", data: {}, opts: { priority } })));
  expect(await samples()).toContain('echomq_queue_runnable_jobs{queue="shop:orders"} 3');
  const seen = [];
  for (const change of [
    () => queue.pause(),
    () => queue.resume(),
    () => queue.setGlobalConcurrency(2),
    () => queue.rateLimit(60_000),
  ]) {
    await change();
    seen.push((await demand("/queues/shop:orders"))["demand"]);
  }
  expect(seen).toEqual([0, 3, 2, 0]);
});

it("scales from zero and back with the recipe's trigger", async () => {
  const recipe = readFileSync(new URL("../../../../docs/recipes/kubernetes.md", import.meta.url), "utf8");
  const setting = (name: string) => new RegExp(`${name}: "?([^"\\s]+)`).exec(recipe)![1]!;
  const { engine, queue, demand, add } = await setup();
  const target = Number(setting("targetValue"));
  const replicas = async () =>
    Math.ceil((await demand(new URL(setting("url")).pathname))[setting("valueLocation")]! / target);
  await add(500, { delay: "1h" });
  await queue.pause();
  await add(2 * target + 1);
  expect(await replicas()).toBe(0);
  await queue.resume();
  expect(await replicas()).toBe(3);

  let finish = () => {};
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const worker = new Worker("mail", () => finished, { connection: engine, concurrency: 3 * target });
  onTestFinished(() => worker.close({ timeout: 0 }));
  await until(async () => (await demand())["runnable"] === 0);
  expect(await replicas()).toBe(3);
  finish();
  await until(async () => (await replicas()) === 0);
  await worker.close();

  // Without a worker, nothing fires a scheduler.
  const producer = new Queue("mail", { connection: engine });
  onTestFinished(() => producer.close());
  await producer.upsertJobScheduler("digest", { every: "1h", immediately: true });
  expect(await replicas()).toBe(1);
});

it("logs why it could not read a queue", async () => {
  const { engine, host, get } = await setup("--queue", "mail");
  for (const method of ["act", "command"] as const) vi.spyOn(engine, method).mockRejectedValue(new Error("NOPERM"));
  await (await get("/metrics")).text();
  expect(host.stderr()).toMatch(/could not read from the server.*NOPERM/s);
});
