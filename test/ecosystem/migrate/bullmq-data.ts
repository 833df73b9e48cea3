/** Fills queues through a real BullMQ version, and reads them back through its public API. */

import type * as BullMQ from "bullmq";
import { contents, take } from "../bullmq/application.ts";

const HOUR = 3_600_000;
const POLICIES = [
  "failParentOnFailure",
  "continueParentOnFailure",
  "ignoreDependencyOnFailure",
  "removeDependencyOnFailure",
];

/** `main` has jobs in every state. `parents` has flows with children in `children` and in itself. */
export async function fill(library: typeof BullMQ, options: BullMQ.WorkerOptions): Promise<void> {
  const queue = new library.Queue("main", options);
  const flows = new library.FlowProducer(options);
  const worker = new library.Worker("main", null, { ...options, name: "old", metrics: { maxDataPoints: 10 } });
  const childWorker = new library.Worker("children", null, options);

  await queue.add("done", { text: "Zoë 🎉" }, { keepLogs: 500 });
  const done = await take(worker);
  await done.updateProgress({ step: 2 });
  await Promise.all(Array.from({ length: 300 }, (_, line) => done.log(`línea ${line}`)));
  await done.moveToCompleted({ sent: true }, "token", false);
  await queue.add("throttled", {}, { removeOnComplete: true, deduplication: { id: "timed", ttl: HOUR } });
  await (await take(worker)).moveToCompleted(1, "token", false);
  for (const [jobId, opts] of Object.entries({
    dead: {},
    backoff: { attempts: 2, backoff: HOUR },
    retried: { attempts: 2 },
  })) {
    await queue.add(jobId, {}, { jobId, ...opts });
    await (await take(worker)).moveToFailed(new Error("refusé"), "token", false);
  }
  await queue.add("custom", null, { jobId: "ü{1}%" });
  await queue.add("long", null, { jobId: "x".repeat(300) });
  await queue.add("unique", {}, { deduplication: { id: "a:{b}" } });
  await queue.add("lifo", {}, { lifo: true });
  await queue.add("low", {}, { priority: 9 });
  await queue.add("high", {}, { priority: 2 });
  await (await queue.add("raised", {}, { priority: 20 })).changePriority({ priority: 2 });
  await (await queue.add("later", {}, { delay: HOUR, priority: 3 })).changeDelay(2 * HOUR);
  await queue.upsertJobScheduler(
    "yearly",
    { pattern: "0 0 1 7 *", tz: "Asia/Tokyo" },
    { data: { a: 1 }, opts: { keepLogs: 3 } },
  );
  await queue.upsertJobScheduler("hourly", { every: HOUR }, { name: "tick", opts: { priority: 50 } });
  await queue.setGlobalConcurrency(7);
  await queue.setGlobalRateLimit(1000, 500);

  const child = (name: string, opts = {}) => ({ name, queueName: "children", opts: { jobId: name, ...opts } });
  const parent = (name: string, children: BullMQ.FlowJob[]) => ({
    name,
    queueName: "parents",
    opts: { jobId: name },
    children,
  });
  for (const policy of [...POLICIES, "blocked"]) {
    await flows.add(parent(policy, [child(`of-${policy}`, policy === "blocked" ? {} : { [policy]: true })]));
    await (await take(childWorker)).moveToFailed(new Error("no"), "token", false);
  }
  await flows.add(
    parent("root", [child("kept"), child("removed", { removeOnComplete: true }), parent("middle", [child("open")])]),
  );
  for (const result of ["kept", "removed"]) await (await take(childWorker)).moveToCompleted(result, "token", false);
  await Promise.all([queue, flows, worker, childWorker].map((opened) => opened.close()));
}

export async function snapshot(queue: BullMQ.Queue): Promise<unknown> {
  const states = (["waiting", "prioritized", "delayed", "waiting-children", "failed", "completed"] as const).map(
    async (state) => {
      const jobs = (await queue.getJobs(state, 0, -1, true)).map(async (job) => {
        const { id, opts, timestamp, delay, processedOn, finishedOn, stacktrace, repeatJobKey, deferredFailure } = job;
        return {
          id,
          opts,
          timestamp,
          delay,
          processedOn,
          finishedOn,
          stacktrace,
          repeatJobKey,
          deferredFailure,
          logs: await queue.getJobLogs(id!),
        };
      });
      return await Promise.all(jobs);
    },
  );
  return {
    states: await Promise.all(states),
    contents: await contents(queue),
    schedulers: await queue.getJobSchedulers(),
    settings: [await queue.getGlobalConcurrency(), await queue.getGlobalRateLimit(), await queue.isPaused()],
    holders: [await queue.getDeduplicationJobId("timed"), await queue.getDeduplicationJobId("a:{b}")],
    metrics: await queue.getMetrics("completed"),
  };
}

/** Waiting parents and finished jobs are listed by time, and each backend breaks a tie by its own IDs. */
export async function comparable(queue: BullMQ.Queue): Promise<unknown> {
  const found = (await snapshot(queue)) as { states: { id: string }[][] };
  for (const jobs of found.states.slice(-3)) jobs.sort((a, b) => a.id.localeCompare(b.id));
  return found;
}
