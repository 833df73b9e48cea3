/** BullMQ programs whose results, jobs and events must be the same on every backend. */

import type { Job } from "bullmq";
import { type Application, contents, emitted, outcome, take } from "./application.ts";

type Scenario = (app: Application) => Promise<unknown>;

const HOUR = 3_600_000;
const FUTURE = Date.UTC(2090, 0, 1);
const ids = (jobs: Job[]) => jobs.map(({ id }) => id);
const complete = (job: Job, value: unknown = "done") => job.moveToCompleted(value, "token", false);
const fail = (job: Job) => job.moveToFailed(new Error("kaputt ✗"), "token", false);
const node = (jobId: string, queueName = "main", opts = {}) => ({ name: jobId, queueName, opts: { jobId, ...opts } });

function failingChild(policy: string, queueName: string): Scenario {
  return async (app) => {
    await app.flows.add({
      ...node("root"),
      children: [node("good", queueName), node("bad", queueName, { [policy]: true })],
    });
    const worker = app.worker(null, {}, queueName);
    const [good, bad] = [await take(worker), await take(worker)];
    await fail(bad);
    const afterFailure = [await contents(app.queue), (await app.queue.getJob("root"))?.deferredFailure];
    await complete(good, { sum: 1 });
    const afterSibling = await contents(app.queue);
    await bad.retry();
    return [afterFailure, afterSibling];
  };
}

const POLICIES = [
  "noPolicy",
  "failParentOnFailure",
  "continueParentOnFailure",
  "ignoreDependencyOnFailure",
  "removeDependencyOnFailure",
];

const SCENARIOS: Record<string, Scenario> = {
  ...Object.fromEntries(
    POLICIES.flatMap((policy) =>
      ["main", "other"].map((queue) => [
        `a failed child in the ${queue} queue with ${policy}`,
        failingChild(policy, queue),
      ]),
    ),
  ),

  async "order by arrival, lifo, priority and promotion"(app) {
    const options = [
      { delay: HOUR },
      { priority: 2 },
      {},
      { priority: 1 },
      { lifo: true },
      { jobId: "é{x}%" },
      { priority: 9 },
      { jobId: "é{x}%" },
    ];
    const jobs = await app.queue.addBulk(
      options.map((opts, at) => ({ name: at === 0 ? "" : "größe", data: { at, text: "😀\0" }, opts })),
    );
    await jobs[0]?.promote();
    await jobs[6]?.changePriority({ priority: 1, lifo: true });
    const lists = [
      ids(await app.queue.getWaiting(1, 2)),
      ids(await app.queue.getJobs(["prioritized"])),
      await app.queue.getCountsPerPriority([0, 1, 2]),
    ];
    const order: unknown[] = [];
    await emitted(
      app.worker(async ({ id }) => order.push(id), { name: "w1" }),
      "completed",
      7,
    );
    return [ids(jobs), lists, order];
  },

  async "retries, progress, logs and metrics"(app) {
    await app.queue.add("now", {}, { attempts: 3, keepLogs: 2 });
    await app.queue.add("later", {}, { attempts: 2, backoff: 5 });
    const worker = app.worker(
      async (job) => {
        await Promise.all([
          job.log(`run ${job.attemptsMade}`),
          job.updateProgress({ run: job.attemptsStarted }),
          job.updateData({ seen: true }),
        ]);
        throw new Error("no");
      },
      { metrics: { maxDataPoints: 10 } },
    );
    await emitted(worker, "failed", 5);
    await worker.close();
    await (await app.queue.getJob("1"))?.retry("failed", { resetAttemptsMade: true, resetAttemptsStarted: true });
    await app.queue.retryJobs();
    return [await app.queue.getJobLogs("1", 0, -1, false), (await app.queue.getMetrics("failed")).meta.count];
  },

  async "locks and calls in the wrong state"(app) {
    await app.queue.add("a", {}, { removeOnComplete: true });
    const job = await take(app.worker());
    const calls = [
      () => job.moveToCompleted(1, "other"),
      () => job.extendLock("other", 1),
      () => job.extendLock("token", HOUR),
      () => job.remove(),
      () => job.promote(),
      () => job.changeDelay(1),
      () => job.retry(),
      () => complete(job),
      () => complete(job),
      () => job.log("x"),
      () => job.updateData({}),
    ];
    const results = [];
    for (const call of calls) results.push(await outcome(call()));
    return results;
  },

  async "changing a job, its logs and its deduplication key"(app) {
    const job = await app.queue.add("a", {}, { delay: HOUR, deduplication: { id: "own" } });
    await app.queue.add("b", {}, { deduplication: { id: "other" } });
    await job.changeDelay(2 * HOUR);
    for (const line of ["one", "two", "three"]) await job.log(line);
    await job.clearLogs(2);
    const seen: unknown[] = [(await app.queue.getJob("1"))?.delay, await app.queue.getJobLogs("1", 0, 0)];
    await job.clearLogs();
    seen.push(await app.queue.getJobLogs("1"), await job.isDelayed(), await job.isWaiting());
    for (let times = 0; times < 2; times++)
      seen.push(await job.removeDeduplicationKey(), await app.queue.removeDeduplicationKey("other"));
    const running = await take(app.worker());
    await running.moveToWait("token");
    return [seen, await running.isWaiting(), await app.queue.remove("none")];
  },

  async "reading the outcomes of children, and removing the unfinished ones"(app) {
    const children = ["good", "bad", "open"].map((id) => node(id, "main", { ignoreDependencyOnFailure: true }));
    const { job } = await app.flows.add({ ...node("root", "other"), children });
    const [worker, events, parents] = [app.worker(), app.events(), app.otherQueue("other")];
    const [good, bad] = [await take(worker), await take(worker)];
    await complete(good, { sum: 1 });
    await fail(bad);
    const seen: unknown[] = [await job.getIgnoredChildrenFailures(), await job.getDependenciesCount()];
    for (const child of [good, bad]) seen.push(await outcome(child.waitUntilFinished(events)));
    for (const side of ["processed", "pending"] as const) {
      const { items, total, jobs } = await parents.getDependencies("root", side, 0, -1);
      seen.push([items, total, jobs.map(({ name }) => name)]);
    }
    await job.removeUnprocessedChildren();
    return [seen, await job.getState()];
  },

  async "many jobs at high concurrency"(app) {
    await app.queue.addBulk(
      Array.from({ length: 200 }, (_, data) => ({ name: "a", data, opts: { removeOnComplete: data % 50 > 0 } })),
    );
    await emitted(
      app.worker(async ({ data }) => Number(data) * 2, { concurrency: 64 }),
      "completed",
      200,
    );
  },

  async "a stalled job"(app) {
    await app.queue.add("a", {});
    await take(app.worker(null, { lockDuration: 1 }));
    await emitted(
      app.worker(async () => "ran", { stalledInterval: 10, maxStalledCount: 0 }),
      "failed",
    );
  },

  async deduplication(app) {
    const add = async (id: string, rule = {}, delay = 0) =>
      (await app.queue.add(id, {}, { delay, removeOnComplete: true, deduplication: { id, ...rule } })).id;
    const worker = app.worker();
    const added = [];
    for (const [id, rule] of Object.entries({ simple: {}, timed: { ttl: HOUR }, last: { keepLastIfActive: true } })) {
      added.push(await add(id, rule));
      const job = await take(worker);
      added.push(await add(id, rule), await add(id, rule), await app.queue.getDelayedCount());
      await complete(job);
      added.push(await app.queue.getDeduplicationJobId(id));
    }
    for (const rule of [{}, { replace: true }, { reschedule: true }]) added.push(await add("{debounced}", rule, HOUR));
    return added;
  },

  async "removes a job together with its held duplicate"(app) {
    const worker = app.worker();
    const removals = {
      drain: () => app.queue.drain(true),
      clean: () => app.queue.clean(0, 0, "delayed"),
      remove: (job: Job) => job.remove(),
    };
    const left = [];
    for (const [id, remove] of Object.entries(removals)) {
      const opts = { deduplication: { id, keepLastIfActive: true } };
      await app.queue.add("first", {}, opts);
      const first = await take(worker);
      await app.queue.add("second", {}, opts);
      await first.moveToDelayed(FUTURE, "token");
      await remove(first);
      left.push(await app.queue.count(), await take(worker), await app.queue.getDeduplicationJobId(id));
    }
    return left;
  },

  async "pauses and limits"(app) {
    await app.queue.addBulk([1, 2, 3, 4].map((data) => ({ name: "a", data })));
    const next = async () => (await take(app.worker(null, { limiter: { max: 2, duration: HOUR } })))?.id;
    await app.queue.pause();
    const seen: unknown[] = [await next(), await app.queue.isPaused()];
    await app.queue.resume();
    await app.queue.setGlobalConcurrency(1);
    seen.push(await next(), await next(), await app.queue.isMaxed());
    await app.queue.removeGlobalConcurrency();
    seen.push(
      await next(),
      await next(),
      (await app.queue.getRateLimitTtl(2)) > 0,
      await app.queue.removeRateLimitKey(),
    );
    await app.queue.setGlobalRateLimit(1, HOUR);
    return [...seen, await next(), await next(), await app.queue.getMeta()];
  },

  async "retention, clean and drain"(app) {
    await app.queue.addBulk([1, 2, 3, 4, 5, 6].map((data) => ({ name: "a", data, opts: { removeOnComplete: 2 } })));
    await app.queue.add("delayed", {}, { delay: HOUR });
    const worker = app.worker();
    for (const finish of [complete, complete, complete, fail]) await finish(await take(worker));
    const cleaned = [
      await app.queue.clean(HOUR, 0, "completed"),
      await app.queue.clean(0, 0, "failed"),
      await app.queue.clean(0, 1, "wait"),
    ];
    await app.queue.drain();
    return cleaned;
  },

  async "job schedulers"(app) {
    await app.queue.upsertJobScheduler(
      "cron",
      { pattern: "0 3 * * *", tz: "Asia/Tokyo", startDate: FUTURE },
      { data: { v: 1 } },
    );
    await app.queue.upsertJobScheduler("tick", { every: HOUR, startDate: FUTURE });
    const job = await app.queue.upsertJobScheduler(
      "tick",
      { every: HOUR, startDate: FUTURE },
      { name: "n", opts: { attempts: 2 } },
    );
    const removal = await outcome(job.remove());
    await app.queue.drain(true);
    await app.queue.promoteJobs();
    await emitted(
      app.worker(async () => 1),
      "completed",
      2,
    );
    return [
      removal,
      await app.queue.getJobSchedulers(),
      await app.queue.removeJobScheduler("cron"),
      await app.queue.removeJobScheduler("cron"),
    ];
  },

  async "children added by a running parent"(app) {
    await app.queue.add("parent", {});
    const parent = await take(app.worker());
    const other = app.otherQueue("other");
    const link = { parent: { id: "1", queue: parent.queueQualifiedName } };
    const [, second, third] = await other.addBulk([1, 2, 3].map((data) => ({ name: "child", data, opts: link })));
    const seen = [
      await outcome(complete(parent)),
      await parent.moveToWaitingChildren("token"),
      await second?.removeChildDependency(),
    ];
    await third?.remove();
    await complete(await take(app.worker(null, {}, "other")));
    return [
      seen,
      await parent.getChildrenValues(),
      await outcome(other.add("orphan", {}, { parent: { ...link.parent, id: "none" } })),
    ];
  },

  async "removing a tree across queues"(app) {
    // Only the leaves' events are compared: BullMQ also emits `waiting` for each parent that it is about to remove.
    const { job } = await app.flows.add({
      ...node("root", "other"),
      children: [{ ...node("middle", "other"), children: [node("leaf"), node("twig")] }],
    });
    const leaf = await take(app.worker());
    const whileLocked = await outcome(job.remove());
    await complete(leaf);
    await job.remove();
    return [whileLocked, await contents(app.otherQueue("other"))];
  },

  async "job and deduplication IDs that are too long for a key"(app) {
    const [a, b, c] = ["a", "b", "c"].map((end) => `${"é{%".repeat(100)}${end}`) as [string, string, string];
    const added = [
      await app.queue.add("first", {}, { jobId: a, deduplication: { id: c } }),
      await app.queue.add("same ID", {}, { jobId: a }),
      await app.queue.add("same key", {}, { jobId: "short", deduplication: { id: c } }),
      ...(await app.queue.addBulk([b, c].map((jobId) => ({ name: "bulk", data: {}, opts: { jobId } })))),
    ];
    const holder = await app.queue.getDeduplicationJobId(c);
    const job = await take(app.worker());
    await job.updateProgress(5);
    await complete(job);
    return [ids(added), holder, job.id, await app.queue.remove(b), await app.queue.getRanges(["waiting"], 0, -1)];
  },

  async "a flow with long job IDs"(app) {
    const long = (end: string) => "x".repeat(300) + end;
    const { job } = await app.flows.add({
      ...node(long("root")),
      children: [node(long("near")), node(long("far"), "other", { removeOnComplete: true })],
    });
    const before = await contents(app.queue);
    const children = [await take(app.worker()), await take(app.worker(null, {}, "other"))];
    for (const child of children) await complete(child);
    const tree = await app.flows.getFlow({ id: job.id!, queueName: "main", prefix: app.queue.opts.prefix });
    const listed = tree.children?.map((child) => child?.job.id).sort();
    return [before, children.map(({ parentKey }) => parentKey), await job.getChildrenValues(), listed];
  },

  async "a scheduler with a long ID"(app) {
    const id = "s".repeat(300);
    const job = await app.queue.upsertJobScheduler(id, { pattern: "0 0 1 1 *", startDate: FUTURE, tz: "UTC" });
    return [job.id, ids(await app.queue.getDelayed()), await app.queue.removeJobScheduler(id)];
  },

  async "listing, retrying and cleaning more jobs than one page"(app) {
    await app.queue.addBulk(Array.from({ length: 12 }, (_, at) => node(`job${at + 10}`)));
    const worker = app.worker();
    for (let left = 12; left > 0; left--) await fail(await take(worker));
    const listed = [await app.queue.getJobs(["failed"], "1" as never, "3" as never), await app.queue.getFailed(-1, -1)];
    await app.queue.retryJobs({ timestamp: 1 });
    const tooNew = [await app.queue.clean(HOUR, 0, "failed"), await app.queue.getFailedCount()];
    await app.queue.retryJobs({ timestamp: FUTURE });
    return [listed.map(ids), tooNew, (await app.queue.clean(-HOUR, 0, "wait")).sort()];
  },
};

/** Each scenario's name, with a prefix for its queues. */
export const CASES = Object.keys(SCENARIOS).map((name, at) => [name, `app${at}`] as const);

export async function observe(name: string, app: Application) {
  try {
    return { result: await SCENARIOS[name]!(app), jobs: await contents(app.queue), events: await app.history() };
  } finally {
    await app.close();
  }
}
