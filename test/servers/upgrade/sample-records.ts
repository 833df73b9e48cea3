/** The fixture data that releases store from 0.2.0 on: job history, statistics and queues of the BullMQ backend. */

import type * as BullMq from "bullmq";
import { expect } from "vitest";
import type { Connected } from "../../../src/index.ts";
import type * as Backend from "../../../src/integrations/bullmq/index.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";

const DECADES_MS = 50 * 365 * 86_400_000;
const OPTIONS = { connection: {} };

/** A real stack would put the paths of this machine into the fixtures. */
const failure = () => Object.assign(new Error("no route"), { code: "EHOSTUNREACH", stack: "Error: no route" });

/** Runs `use` with the build's own copy of BullMQ on the build's backend. */
async function withBullMq(build: Build, connection: string, use: (bullmq: typeof BullMq) => Promise<void>) {
  const bullmq = build.load("bullmq") as typeof BullMq;
  const { createBackend } = build.load("echomq/bullmq") as typeof Backend;
  const before = bullmq.getDefaultBackendFactory();
  bullmq.setDefaultBackendFactory(createBackend({ connection }));
  try {
    await use(bullmq);
  } finally {
    bullmq.setDefaultBackendFactory(before);
  }
}

export async function writeRecords(build: Build, connection: string): Promise<void> {
  const queue = new build.api.Queue("history", { connection });
  const options = {
    jobId: "flaky",
    attempts: 2,
    backoff: { type: "fixed", delay: 1 },
    removeOnComplete: false,
  } as const;
  const { id } = await queue.add("flaky", 1, options);
  const worker = new build.api.Worker(
    "history",
    async (job) => {
      await queue.log(job.id, `attempt ${job.attempt}`);
      if (job.attempt === 1) throw failure();
      return "sent";
    },
    { connection },
  );
  await expect.poll(() => queue.getState(id), PATIENCE).toBe("completed");
  await worker.close();
  await queue.close();
  await withBullMq(build, connection, writeBullMqJobs);
}

async function writeBullMqJobs({ Queue, Worker, FlowProducer }: typeof BullMq): Promise<void> {
  const queue = new Queue("bull", OPTIONS);
  await queue.add("done", 1);
  await queue.add("failed", 2);
  const worker = new Worker(
    "bull",
    async ({ name }) => (name === "done" ? 42 : await Promise.reject(failure())),
    OPTIONS,
  );
  await expect.poll(() => queue.getJobCounts("completed", "failed"), PATIENCE).toEqual({ completed: 1, failed: 1 });
  await worker.close();
  await queue.add("prioritized", 3, { priority: 5 });
  await queue.add("delayed", 4, { delay: DECADES_MS, jobId: "order-1" });
  await queue.add("unique", 5, { deduplication: { id: "once" } });
  await queue.upsertJobScheduler("nightly", { pattern: "0 3 * * *", startDate: new Date("2080-01-01") });
  await queue.setGlobalConcurrency(7);
  const flows = new FlowProducer(OPTIONS);
  await flows.add({ queueName: "bull", name: "parent", children: [{ queueName: "bull", name: "child", data: 6 }] });
  await Promise.all([queue.close(), flows.close()]);
}

export async function expectRecordsUsable(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("history", { connection }));
  const [job] = await queue.getJobs("completed");
  expect(job?.history).toMatchObject([{ error: { message: "no route", code: "EHOSTUNREACH" } }, { attempt: 2 }]);
  expect(await queue.getLogEntries(job?.id ?? "")).toMatchObject([{ attempt: 1 }, { attempt: 2 }]);
  await withBullMq(build, connection, expectBullMqJobsRun);
}

async function expectBullMqJobsRun({ Queue, Worker }: typeof BullMq): Promise<void> {
  const queue = closing(new Queue("bull", OPTIONS));
  expect(await queue.getCompleted()).toMatchObject([{ id: "1", returnvalue: 42 }]);
  expect(await queue.getFailed()).toMatchObject([{ id: "2", failedReason: "no route" }]);
  expect(await queue.getJobSchedulers()).toMatchObject([{ key: "nightly", pattern: "0 3 * * *" }]);
  expect(await queue.getGlobalConcurrency()).toBe(7);
  await queue.add("unique", "duplicate", { deduplication: { id: "once" } });
  await (await queue.getJob("order-1"))?.promote();
  await queue.retryJobs();
  const ran: Record<string, unknown[]> = {};
  const worker = new Worker(
    "bull",
    async (job: BullMq.Job<unknown>) => {
      const seen = job.name === "parent" ? Object.values(await job.getChildrenValues()) : [job.data];
      ran[job.name] = [...(ran[job.name] ?? []), ...seen];
      return job.data;
    },
    OPTIONS,
  );
  const expected = { failed: [2], prioritized: [3], delayed: [4], unique: [5], child: [6], parent: [6] };
  await expect.poll(() => ran, PATIENCE).toEqual(expected);
  await worker.close();
}

/** Statistics expire, so this holds only within a day of the recording. */
export async function expectStatistics(
  { api }: Build,
  connection: NonNullable<Connected["connection"]>,
): Promise<void> {
  const { total } = await closing(new api.Queue("history", { connection })).getStats({ last: "1d" });
  expect(total).toMatchObject({ completed: 1, failed: 1, dead: 0 });
}
