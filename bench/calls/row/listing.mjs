/** Listing and counting jobs, workers and queues. */

import { everyJob, passes, shows, stores } from "../checks.mjs";
import { completed, dead, eventually, HOUR_MS, held, inLanes, laneOf, waiting } from "../given.mjs";
import { addressOf, allPages, dataOf, JOB, QUEUE, range, until } from "../scene.mjs";

const PAGE = 100;
const LANES = 1000;

const LIST = { isPerItem: true, sizes: [500, 5000], given: waiting, check: shows(({ ids }) => ids.at(-1)) };
const COUNT = { given: waiting, check: shows(everyJob) };

async function byIndex({ size }, readPage) {
  const items = [];
  for (let from = 0; from < size; from += PAGE) items.push(...(await readPage(from, from + PAGE - 1)));
  return items;
}

const bullmqJobs = (scene) => byIndex(scene, (start, end) => scene.queue.getJobs(["waiting"], start, end));

const SEARCH = {
  ...LIST,
  echomq: ({ queue }) => allPages("jobs", (page) => queue.searchJobs({ state: "pending" }, page)),
  bullmq: bullmqJobs,
};

const OVERVIEW = {
  ...COUNT,
  echomq: ({ queue }) => queue.getOverview(),
  bullmq: ({ queue }) => queue.getJobCounts(),
};

async function idleWorkers(scene) {
  const { queue, size } = scene;
  const list = () => (scene.isBullmq ? queue.getWorkers() : queue.workers());
  await Promise.all(range(size, () => scene.worker(async () => {}).waitUntilReady()));
  await eventually(async () => (await list()).length === size);
  scene.ids = (await list()).map(({ id }) => id);
}

const WORKERS = { of: "workers", sizes: [2, 20], given: idleWorkers };

export const LISTING_ROWS = {
  searchJobs: {
    ...SEARCH,
    cli: ({ size }) => ["search", QUEUE, "pending", "--limit", String(size)],
    sizes: [100, 1000],
  },
  "searchJobs-lanes": { ...SEARCH, of: "lanes", given: inLanes },
  "searchJobs-payload": {
    ...LIST,
    echomq: ({ queue, size }) => allPages("jobs", (page) => queue.searchJobs({ payload: addressOf(size - 1) }, page)),
    cli: ({ size }) => ["search", QUEUE, "--payload", addressOf(size - 1)],
  },
  "searchJobs-iterated": {
    ...SEARCH,
    sizes: [100, 1000],
    echomq: ({ queue }) => Array.fromAsync(queue.searchJobs({ state: "pending" })),
  },
  "searchJobs-dead": {
    ...LIST,
    sizes: [100, 1000],
    given: dead,
    echomq: ({ queue }) => Array.fromAsync(queue.searchJobs({ state: "dead" })),
    cli: ({ size }) => ["dead", QUEUE, "--limit", String(size)],
  },
  listJobs: {
    ...LIST,
    echomq: ({ queue }) => allPages("jobs", (page) => queue.listJobs("pending", page)),
    bullmq: bullmqJobs,
  },
  listIds: {
    ...LIST,
    echomq: ({ queue }) => allPages("ids", (page) => queue.listIds("pending", page)),
    bullmq: (scene) => byIndex(scene, (start, end) => scene.queue.getRanges(["waiting"], start, end)),
  },
  getJobs: {
    ...LIST,
    sizes: [100, 1000],
    echomq: (scene) => byIndex(scene, (start, end) => scene.queue.getJobs("pending", start, end)),
    bullmq: bullmqJobs,
    cli: ({ size }) => ["jobs", QUEUE, "pending", "--limit", String(size)],
  },
  getOverview: { ...OVERVIEW, cli: () => ["counts", QUEUE] },
  "getOverview-lanes": { ...OVERVIEW, of: "lanes", sizes: [100, LANES], calls: 100, given: inLanes },
  "getOverview-indexed": {
    ...OVERVIEW,
    of: "lanes",
    sizes: [2 * LANES, 10 * LANES],
    calls: 100,
    async given(scene) {
      await inLanes(scene);
      // The first count builds the lane index.
      await scene.counts();
    },
  },
  getJobCounts: { ...COUNT, echomq: ({ queue }) => queue.getJobCounts(), bullmq: true },
  count: { ...COUNT, echomq: ({ queue }) => queue.count(), bullmq: true },
  getRunnableCount: { ...COUNT, echomq: ({ queue }) => queue.getRunnableCount() },
  getRetryingCount: {
    sizes: [100, 1000],
    calls: 20,
    async given(scene) {
      await scene.fill(() => ({ attempts: 2, backoff: { type: "fixed", delay: HOUR_MS } }));
      const worker = scene.worker(() => Promise.reject(new Error("Try again")));
      await until(worker, "failed", scene.size);
      await worker.close();
    },
    echomq: ({ queue }) => queue.getRetryingCount(),
    check: shows(everyJob),
  },
  getHeldLaneCount: {
    of: "held lanes",
    sizes: [100, 1000],
    calls: 20,
    given: held,
    echomq: ({ queue }) => queue.getHeldLaneCount(),
    check: shows(everyJob),
  },
  oldestPendingAge: {
    given: waiting,
    echomq: ({ queue }) => queue.oldestPendingAge(),
    check: passes((ms) => ms >= 0),
  },
  getMemory: {
    given: waiting,
    echomq: ({ queue }) => queue.getMemory(),
    check: passes(({ usedBytes }) => usedBytes > 0),
  },
  getProblems: {
    sizes: [200, 1000],
    calls: 20,
    given: dead,
    echomq: ({ queue }) => queue.getProblems(),
    cli: () => ["status", QUEUE],
    check: shows("dying"),
  },
  "getProblems-held": {
    of: "held lanes",
    sizes: [100, 1000],
    calls: 5,
    given: held,
    echomq: ({ queue }) => queue.getProblems(),
    cli: () => ["status", QUEUE],
    check: shows("lane_held"),
  },
  getStats: {
    sizes: [200, 1000],
    calls: 50,
    given: completed,
    echomq: ({ queue }) => queue.getStats(),
    cli: () => ["stats", QUEUE],
    check: shows(everyJob),
  },
  throughput: {
    sizes: [200, 1000],
    calls: 50,
    given: completed,
    echomq: ({ queue }) => queue.throughput(),
    check: passes((minutes, { size }) => minutes.reduce((sum, minute) => sum + minute.completed, 0) === size),
  },
  lanes: {
    of: "lanes",
    isPerItem: true,
    given: inLanes,
    echomq: ({ queue }) => allPages("lanes", (page) => queue.lanes(page)),
    check: passes((lanes, { size }) => lanes.length === size),
  },
  topLanes: {
    of: "lanes",
    calls: 10,
    async given(scene) {
      await inLanes(scene);
      await scene.queue.add(JOB, dataOf(0), { lane: laneOf(7) });
      await scene.queue.topLanes();
    },
    echomq: ({ queue }) => queue.topLanes(),
    cli: () => ["lanes", QUEUE],
    check: shows(laneOf(7)),
  },
  workers: {
    ...WORKERS,
    echomq: ({ queue }) => queue.workers(),
    bullmq: ({ queue }) => queue.getWorkers(),
    cli: () => ["workers", QUEUE],
    check: passes((list, { ids }) => ids.every((id) => JSON.stringify(list).includes(id))),
  },
  pauseWorker: {
    ...WORKERS,
    echomq: ({ queue, ids }, at) => queue.pauseWorker(ids[at]),
    cli: ({ ids }, at) => ["workers", QUEUE, "--pause", ids[at]],
    check: stores(({ queue, ids, calls }) => queue.resumeWorker(ids[calls - 1]), "ok"),
  },
  resumeWorker: {
    ...WORKERS,
    async given(scene) {
      await idleWorkers(scene);
      await Promise.all(scene.ids.map((id) => scene.queue.pauseWorker(id)));
    },
    echomq: ({ queue, ids }, at) => queue.resumeWorker(ids[at]),
    check: shows("ok"),
  },
  queues: {
    of: "queues",
    sizes: [20, 200],
    async given(scene) {
      const open = (at) => scene.keep(new scene.library.Queue(`queue-${at}`, scene.options));
      await Promise.all(range(scene.size, (at) => open(at).add(JOB, dataOf(at))));
    },
    echomq: ({ queue }) => queue.queues(),
    cli: () => ["queues"],
    check: shows(({ size }) => `queue-${size - 1}`),
  },
};
