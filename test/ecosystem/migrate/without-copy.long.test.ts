/** The backend beside BullMQ's own keys, and the guide's route without downtime. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import * as bullmq from "bullmq";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import type { Logger } from "../../../src/core/engine/ports.ts";
import { createBackend, migrateFromBullMQ } from "../../../src/integrations/bullmq/index.ts";
import { connectWithRealClock } from "../../../src/runtime/connection/real-clock.ts";
import { blocksOf } from "../../project/docs/page.ts";
import { root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application, connectionTo, take } from "../bullmq/application.ts";

const server = useServer({ tcp: true });
const PATIENTLY = { timeout: 60_000 };

beforeEach(() => server().command("FLUSHALL"));

function open(factory: bullmq.BackendFactory): Application {
  const app = new Application(factory, { connection: connectionTo(server()) });
  onTestFinished(() => app.close());
  return app;
}

function openBackend(url = server().url) {
  const warn = vi.fn<Logger["warn"]>();
  const lease = connectWithRealClock(url);
  const spy = vi.spyOn(lease.engine.ports.logger, "warn").mockImplementation(warn);
  onTestFinished(async () => {
    spy.mockRestore();
    await lease.release();
  });
  const app = open(createBackend({ connection: lease.engine }));
  return { app, queue: app.queue, codes: () => warn.mock.calls.map(([, fields]) => fields?.["code"]) };
}

it("generates IDs that BullMQ does not, in the order of the adds", async () => {
  const old = open(bullmq.createRedisBackend).queue;
  const saved = await old.add("old", {});
  const [first, second] = [openBackend().queue, openBackend().queue];
  const [a, [b], c] = await Promise.all([
    first.add("a", {}),
    first.addBulk([{ name: "b", data: {} }]),
    first.add("c", {}),
  ]);
  await old.add("old", {});
  expect([a, b, c, await second.add("d", {})].map((job) => Number(job?.id) - 1e9)).toEqual([2, 3, 4, 5]);
  expect(await first.getJob(saved.id!)).toBeUndefined();
});

it("moves a counter that is in use already, also if an ACL hides BullMQ's keys", async () => {
  expect((await openBackend().queue.add("first", {})).id).toBe("1");
  await server().command("ACL", "SETUSER", "app", "on", ">secret", "~emq:*", "~{emq}:*", "&*", "+@all");
  const { queue } = openBackend(`redis://app:secret@127.0.0.1:${server().port}`);
  await queue.add("second", {});
  expect(await queue.getRanges(["waiting"], 0, -1, true)).toEqual(["1", "1000000001"]);
});

it("warns about BullMQ's jobs and does not claim to remove them, until they are copied", async () => {
  const old = open(bullmq.createRedisBackend).queue;
  await old.add("remind", {}, { jobId: "reminder" });
  const before = openBackend();
  await expect.poll(before.codes, PATIENTLY).toEqual(["bullmq_keys_in_use"]);
  expect([await before.queue.remove("reminder"), await before.queue.remove("wait")]).toEqual([0, 1]);
  expect(before.codes()).toContain("bullmq_job_not_removed");

  await migrateFromBullMQ({ from: server().url });
  const after = openBackend();
  expect([await after.queue.remove("reminder"), await after.queue.remove("reminder")]).toEqual([1, 1]);
  expect([(await after.queue.add("next", {})).id, after.codes()]).toEqual(["2", []]);
  await old.add("stray", {});
  const late = openBackend();
  await expect.poll(late.codes, PATIENTLY).toEqual(["bullmq_keys_in_use"]);
  expect((await late.queue.add("next", {})).id).toBe("1000000003");
});

it("does not claim to remove a job that both sides have, unless BullMQ's has finished", async () => {
  const [old, { queue }] = [open(bullmq.createRedisBackend), openBackend()];
  for (const side of [old.queue, queue]) for (const jobId of ["ran", "waits"]) await side.add("job", {}, { jobId });
  await (await take(old.worker())).moveToCompleted(1, "token", false);
  expect([await queue.remove("ran"), await queue.remove("waits"), await queue.count()]).toEqual([1, 0, 0]);
});

it("runs each occurrence once on the guide's route", async () => {
  const PERIOD = 5000;
  const sides = { old: open(bullmq.createRedisBackend), moved: openBackend().app };
  const old = sides.old.otherQueue("billing");
  const schedules = {
    cron: { pattern: "*/5 * * * * *" },
    interval: { every: PERIOD, startDate: Math.ceil(Date.now() / PERIOD) * PERIOD + 100 },
  };
  const runs: { side: string; name: string; at: number }[] = [];
  const namesOn = (wanted: string) => new Set(runs.filter(({ side }) => side === wanted).map(({ name }) => name)).size;
  for (const [side, app] of Object.entries(sides))
    app.worker(async ({ name, id }) => void runs.push({ side, name, at: Number(id!.split(":")[2]) }), {}, "billing");
  for (const [id, repeat] of Object.entries(schedules)) await old.upsertJobScheduler(id, repeat, { data: { id } });
  await expect.poll(() => namesOn("old"), PATIENTLY).toBe(2);

  const { code } = blocksOf("docs/operate/migrating-from-bullmq.md").find((block) =>
    block.code.includes("getJobSchedulers("),
  )!;
  const address = '{ host: "localhost", port: 6379 }';
  expect(code).toContain(address);
  const script = code
    .replace(address, JSON.stringify(connectionTo(server())))
    .replace(/(?:, type| as) RepeatOptions/g, "");
  while ((await old.getJobSchedulersCount()) > 0)
    await promisify(execFile)(process.execPath, ["--input-type=module", "-e", script], { cwd: root });
  await expect.poll(() => namesOn("moved"), PATIENTLY).toBe(2);

  const queue = sides.moved.otherQueue("billing");
  for (const [id, repeat] of Object.entries(schedules)) {
    expect((await queue.getJobScheduler(id))?.template?.data).toEqual({ id });
    const next = await queue.upsertJobScheduler(id, repeat);
    const times = [...runs.filter(({ name }) => name === id).map(({ at }) => at), Number(next.id!.split(":")[2])];
    expect(times).toEqual(times.map((_, index) => times[0]! + index * PERIOD));
  }
  expect([await old.count(), await queue.count()]).toEqual([0, 2]);
}, 180_000);
