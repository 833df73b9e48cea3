/** Adding jobs, and reading or changing one of them. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { everyCall, everyJob, leaves, onePerCallMore, passes, shows, stores, theRest } from "../checks.mjs";
import { completed, dead, delayed, HOUR_MS, held, RESULT, waiting } from "../given.mjs";
import { addressOf, dataOf, JOB, QUEUE, range } from "../scene.mjs";

const HTTP_BULK_MAX = 1000;
const DEDUPLICATION_IDS = 10;
const LINE = "connected";

const itemOf = (at) => ({ name: JOB, data: dataOf(at) });
const taggedOf = (at) => ({ tags: [`user:${at}`] });
const deduplicationOf = (at) => `user-${at % DEDUPLICATION_IDS}`;
const debounceOf = (at, ttl = HOUR_MS) => ({
  delay: HOUR_MS,
  deduplication: { id: deduplicationOf(at), ttl, extend: true, replace: true },
});
const deduplicated = (scene) => scene.fill((at) => ({ deduplication: { id: `user-${at}` } }));
const lastChanged = ({ queue, ids, calls }) => queue.getJob(ids[calls - 1]);

/** Writes the file that the CLI adds, with `header` and a line for each job. */
function writeJobs({ folder, size }, name, { header = [], lineOf }) {
  writeFileSync(join(folder, name), [...header, ...range(size, lineOf)].join("\n"));
}

async function withEvents(scene) {
  if (!scene.isBullmq) return;
  scene.events = scene.keep(new scene.library.QueueEvents(QUEUE, scene.options));
  await scene.events.waitUntilReady();
}

async function logged(scene) {
  await scene.fill(undefined, 1);
  await Promise.all(range(scene.size, () => scene.jobs[0].log(LINE)));
}

const LOG = { of: "lines", sizes: [10, 1000], calls: 50, given: logged, check: shows(LINE) };

export const JOB_ROWS = {
  add: {
    given: waiting,
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at)),
    bullmq: true,
    cli: (_, at) => ["add", QUEUE, JOB, JSON.stringify(dataOf(at))],
    http: (_, at) => ["/jobs", itemOf(at)],
    python: (_, at) => ["add", [JOB, dataOf(at)]],
    check: leaves("pending", onePerCallMore),
  },
  "add-tagged": {
    given: (scene) => scene.fill(taggedOf),
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at), taggedOf(at)),
    cli: (_, at) => ["add", QUEUE, JOB, "--tag", ...taggedOf(at).tags],
    python: (_, at) => ["add", [JOB, dataOf(at)], taggedOf(at)],
    check: stores(async ({ queue }) => (await queue.searchJobs({ tag: taggedOf(0).tags[0] })).jobs.length, 2),
  },
  "add-temporal": {
    given: delayed,
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at), { delay: Temporal.Duration.from({ hours: 1 }) }),
    check: leaves("scheduled", onePerCallMore),
  },
  "add-deduplicated": {
    given: deduplicated,
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at), { deduplication: { id: deduplicationOf(at) } }),
    bullmq: true,
    cli: (_, at) => ["add", QUEUE, JOB, "--dedup-id", deduplicationOf(at)],
    http: (_, at) => ["/jobs", { ...itemOf(at), opts: { deduplication: { id: deduplicationOf(at) } } }],
    python: (_, at) => ["add", [JOB, dataOf(at)], { deduplication: { id: deduplicationOf(at) } }],
    check: shows(({ ids }, at) => ids[at % DEDUPLICATION_IDS]),
  },
  "add-debounced": {
    of: "adds",
    calls: Number.POSITIVE_INFINITY,
    sizes: [200, 1000],
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at), { debounce: { id: deduplicationOf(at), wait: HOUR_MS } }),
    bullmq: ({ queue }, at) => queue.add(JOB, dataOf(at), debounceOf(at)),
    http: (_, at) => ["/jobs", { ...itemOf(at), opts: debounceOf(at, "1h") }],
    async check(scene) {
      const { queue, calls } = scene;
      const readLast = async () => queue.getJob(await queue.getDeduplicationJobId(deduplicationOf(calls - 1)));
      await leaves("scheduled", DEDUPLICATION_IDS)(scene);
      await stores(readLast, addressOf(calls - 1))(scene);
    },
  },
  addBulk: {
    isPerItem: true,
    sizes: [100, HTTP_BULK_MAX],
    given: (scene) => writeJobs(scene, "jobs.jsonl", { lineOf: (at) => JSON.stringify(dataOf(at)) }),
    echomq: ({ queue, size }) => queue.addBulk(range(size, itemOf)),
    bullmq: true,
    cli: () => ["add", QUEUE, JOB, "--file", "jobs.jsonl"],
    http: ({ size }) => ["/bulk", { jobs: range(size, itemOf) }],
    check: leaves("pending", everyJob),
  },
  "addBulk-iterated": {
    isPerItem: true,
    sizes: [1000, 10_000],
    echomq: ({ queue, size }) => queue.addBulk(range(size, itemOf).values()),
    check: leaves("pending", everyJob),
  },
  "addBulk-csv": {
    isPerItem: true,
    sizes: [1000, 20_000],
    given: (scene) => writeJobs(scene, "jobs.csv", { header: ["to,order"], lineOf: (at) => `${addressOf(at)},${at}` }),
    cli: () => ["add", QUEUE, JOB, "--file", "jobs.csv"],
    check: leaves("pending", everyJob),
  },
  addAndWait: {
    calls: 100,
    async given(scene) {
      await delayed(scene);
      await withEvents(scene);
      // BullMQ reads the job after subscribing, and fails if it has been removed by then.
      await scene.worker(async () => RESULT, scene.isBullmq && { removeOnComplete: { age: 60 } }).waitUntilReady();
    },
    echomq: ({ queue }, at) => queue.addAndWait(JOB, dataOf(at)),
    bullmq: async ({ queue, events }, at) => (await queue.add(JOB, dataOf(at))).waitUntilFinished(events),
    cli: () => ["add", QUEUE, JOB, "--wait"],
    python: (_, at) => ["add_and_wait", [JOB, dataOf(at)]],
    check: shows(RESULT),
  },
  result: {
    sizes: [200, 1000],
    async given(scene) {
      await completed(scene);
      await withEvents(scene);
    },
    echomq: ({ queue, ids }, at) => queue.result(ids[at]),
    bullmq: ({ jobs, events }, at) => jobs[at].waitUntilFinished(events),
    cli: ({ ids }, at) => ["result", QUEUE, ids[at]],
    python: ({ ids }, at) => ["result", [ids[at]]],
    check: shows(RESULT),
  },
  watch: {
    sizes: [200, 1000],
    calls: 100,
    given: completed,
    async echomq({ queue, ids }, at) {
      const events = [];
      for await (const event of queue.watch(ids[at])) events.push(event);
      return events;
    },
    http: ({ ids }, at) => [`/jobs/${ids[at]}/events`],
    check: shows(RESULT),
  },
  getDeduplicationJobId: {
    given: deduplicated,
    echomq: ({ queue }, at) => queue.getDeduplicationJobId(`user-${at}`),
    bullmq: true,
    check: shows(({ ids }, at) => ids[at]),
  },
  removeDeduplicationKey: {
    given: deduplicated,
    echomq: ({ queue }, at) => queue.removeDeduplicationKey(`user-${at}`),
    bullmq: true,
    check: passes((wasHeld) => Number(wasHeld) === 1),
  },
  getJob: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.getJob(ids[at]),
    bullmq: true,
    cli: ({ ids }, at) => ["job", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}`],
    check: shows((_, at) => addressOf(at)),
  },
  getState: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.getState(ids[at]),
    bullmq: ({ queue, ids }, at) => queue.getJobState(ids[at]),
    python: ({ ids }, at) => ["state", [ids[at]]],
    check: shows(({ isBullmq }) => (isBullmq ? "waiting" : "pending")),
  },
  explain: {
    calls: 50,
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.explain(ids[at]),
    cli: ({ ids }, at) => ["explain", QUEUE, ids[at]],
    check: shows("pending"),
  },
  cancel: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.cancel(ids[at]),
    bullmq: ({ queue, ids }, at) => queue.remove(ids[at]),
    cli: ({ ids }, at) => ["cancel", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/cancel`, {}],
    python: ({ ids }, at) => ["cancel", [ids[at]]],
    check: leaves("pending", theRest),
  },
  remove: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.remove(ids[at]),
    bullmq: true,
    cli: ({ ids }, at) => ["remove", QUEUE, ids[at]],
    check: leaves("total", theRest),
  },
  retry: {
    sizes: [200, 1000],
    given: dead,
    echomq: ({ queue, ids }, at) => queue.retry(ids[at]),
    bullmq: ({ jobs }, at) => jobs[at].retry(),
    cli: ({ ids }, at) => ["retry", QUEUE, ids[at]],
    check: leaves("pending", everyCall),
  },
  "retry-held": {
    of: "held lanes",
    sizes: [100, 1000],
    calls: 100,
    given: held,
    echomq: ({ queue, ids }, at) => queue.retry(ids[at]),
    cli: ({ ids }, at) => ["retry", QUEUE, ids[at]],
    check: stores(({ queue }) => queue.getHeldLaneCount(), theRest),
  },
  promote: {
    given: delayed,
    echomq: ({ queue, ids }, at) => queue.promote(ids[at]),
    bullmq: ({ jobs }, at) => jobs[at].promote(),
    cli: ({ ids }, at) => ["promote", QUEUE, ids[at]],
    check: leaves("pending", everyCall),
  },
  changeDelay: {
    given: delayed,
    echomq: ({ queue, ids }, at) => queue.changeDelay(ids[at], 24 * HOUR_MS),
    bullmq: ({ jobs }, at) => jobs[at].changeDelay(24 * HOUR_MS),
    cli: ({ ids }, at) => ["delay", QUEUE, ids[at], "1d"],
    check: stores(async (scene) => {
      if (scene.isBullmq) return (await lastChanged(scene)).delay > HOUR_MS;
      const { jobs } = await scene.queue.searchJobs({ id: scene.ids[scene.calls - 1] });
      return jobs[0].dueAt > Date.now() + HOUR_MS;
    }, true),
  },
  changePriority: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.changePriority(ids[at], 4711),
    bullmq: ({ jobs }, at) => jobs[at].changePriority({ priority: 4711 }),
    cli: ({ ids }, at) => ["priority", QUEUE, ids[at], "4711"],
    check: stores(async (scene) => (await lastChanged(scene)).priority, 4711),
  },
  updateData: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.updateData(ids[at], dataOf(-1)),
    bullmq: ({ jobs }, at) => jobs[at].updateData(dataOf(-1)),
    check: stores(lastChanged, addressOf(-1)),
  },
  updateProgress: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.updateProgress(ids[at], { stage: "rendered" }),
    bullmq: ({ queue, ids }, at) => queue.updateJobProgress(ids[at], { stage: "rendered" }),
    check: stores(lastChanged, "rendered"),
  },
  log: {
    given: waiting,
    echomq: ({ queue, ids }, at) => queue.log(ids[at], LINE),
    bullmq: ({ queue, ids }, at) => queue.addJobLog(ids[at], LINE),
    check: shows(1),
  },
  getLogs: {
    ...LOG,
    echomq: ({ queue, ids }) => queue.getLogs(ids[0]),
    bullmq: ({ queue, ids }) => queue.getJobLogs(ids[0]),
    cli: ({ ids }) => ["logs", QUEUE, ids[0]],
  },
  getLogEntries: { ...LOG, echomq: ({ queue, ids }) => queue.getLogEntries(ids[0]) },
};
