/** Warnings for application code that would see BullMQ's empty Redis keys. */

import { createRequire } from "node:module";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Logger } from "../../../src/core/engine/ports.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { Application, contents, emitted } from "./application.ts";

function open(prefix: string) {
  const warn = vi.fn<Logger["warn"]>();
  const engine = new EmbeddedEngine({ ports: { ...nodePorts(), logger: { ...nodePorts().logger, warn } } });
  const app = new Application(createBackend({ connection: engine }), { prefix, connection: {} });
  onTestFinished(async () => {
    await app.close();
    await engine.close();
  });
  return { app, warnings: () => warn.mock.calls.map(([, fields]) => fields) };
}

it.each(["keys", "toKey"])("warns once when the application uses queue.%s", async (way) => {
  const { app, warnings } = open(way);
  for (let use = 0; use < 2; use++) {
    expect(way === "keys" ? app.queue.keys["wait"] : app.queue.toKey("wait")).toBe(`${way}:main:wait`);
    await new Promise(setImmediate);
  }
  expect(warnings()).toMatchObject([{ code: "bullmq_keys_unused", key: `${way}:main:wait` }]);
});

it("does not warn about BullMQ's own use of key names", async () => {
  const { app, warnings } = open("own");
  const { job } = await app.flows.add({ name: "a", queueName: "main", children: [{ name: "b", queueName: "main" }] });
  await app.queue.upsertJobScheduler("hourly", { every: 3_600_000 });
  await emitted(
    app.worker(async () => 1),
    "completed",
    3,
  );
  await app.flows.getFlow({ id: job.id!, queueName: "main", prefix: "own" });
  await Promise.all([contents(app.queue), app.history(), app.queue.getJobSchedulers(), app.queue.getWorkers()]);
  await app.queue.getDependencies(job.id!, "processed", 0, -1);
  await Promise.all([app.queue.retryJobs(), app.queue.promoteJobs(), app.queue.getMetrics("completed")]);
  await Promise.all([app.queue.clean(0, 0), app.queue.drain(true)]);
  expect(warnings()).toEqual([]);
});

it.each([
  ["warns when one of two copies of bullmq is still on Redis", [true, false], 1],
  ["does not warn when both copies of bullmq have switched", [true, true], 0],
])("%s", (_title, switched, count) => {
  const { cache } = createRequire(import.meta.url);
  const createRedisBackend = () => undefined;
  const paths = switched.map((hasSwitched, at) => {
    const path = `/app${at}/node_modules/bullmq/dist/cjs/index.js`;
    const getDefaultBackendFactory = () => (hasSwitched ? createBackend() : createRedisBackend);
    cache[path] = { exports: { createRedisBackend, getDefaultBackendFactory } } as never;
    onTestFinished(() => void delete cache[path]);
    return path;
  });
  // The copy that these tests load has not switched either.
  const named = open("copies")
    .warnings()
    .filter((fields) => paths.some((path) => String(fields?.["paths"]).includes(path)));
  const expected = { code: "bullmq_second_copy", paths: expect.stringContaining(paths[1]!) };
  expect(named).toMatchObject(Array.from({ length: count }, () => expected));
});

it("warns once about each option that BullMQ 6 ignores", async () => {
  const { app, warnings } = open("ignored");
  const repeat = { pattern: "0 0 1 7 *", utc: true };
  for (let use = 0; use < 2; use++) {
    await app.otherQueue("main").add("job", {}, { repeat } as object);
    await app.queue.addBulk([{ name: "job", data: {}, opts: { timeout: 1 } as object }]);
    await app.queue.upsertJobScheduler("yearly", repeat);
  }
  expect(warnings()).toEqual(
    ["upsertJobScheduler", "time limit", "tz"].map((word) => ({
      code: "bullmq_option_ignored",
      queue: "ignored:main",
      action: expect.stringContaining(word),
    })),
  );
});
