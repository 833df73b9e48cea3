/** Running jobs with the features that the main rows leave out, and the calls that handlers make. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { everyJob, leaves, shows, stores } from "../checks.mjs";
import { dead, eventually, HOUR_MS, waiting } from "../given.mjs";
import { QUEUE, until } from "../scene.mjs";

const RUN = { isPerItem: true, sizes: [200, 2000], given: waiting, check: leaves("total", 0) };
const DELAY_MS = 20;

const work = (scene) => scene.work();

/** A handler that calls `act` once for each item. It returns the last result. */
const inHandler = (act) => async (scene) => {
  let result;
  const handler = async (job) => {
    for (let at = 0; at < scene.size; at++) result = await act(job, at);
  };
  await scene.work(handler, {}, 1);
  return result;
};

const IN_HANDLER = {
  ...RUN,
  of: "calls",
  sizes: [100, 1000],
  given: (scene) => scene.fill(() => ({ removeOnComplete: false }), 1),
  bullmq: true,
};

function limiterOf(scene, limits) {
  return scene.keep(new scene.library.Limiter("provider", { ...scene.options, ...limits }));
}

function workLimited(scene, limits) {
  const limiter = limiterOf(scene, limits);
  return scene.work((_, context) => limiter.run(context, () => pause(1)));
}

/** All jobs but one wait for a limit that the first has used up. Their worker stays, to report them. */
async function behindLimiter(scene) {
  const limiter = limiterOf(scene, { rate: { max: 1, duration: HOUR_MS } });
  await waiting(scene);
  scene.worker((_, context) => limiter.run(context, () => {}));
  await eventually(async () => {
    const [line] = await scene.queue.limiters();
    return line?.waiting === scene.size - 1 && line.status.waiting === line.waiting;
  });
  scene.limiter = limiter;
}

const LIMITED = { sizes: [50, 500], calls: 50, given: behindLimiter };

export const WORKER_ROWS = {
  "Worker-delayed": {
    ...RUN,
    async given(scene) {
      await scene.fill(() => ({ delay: DELAY_MS }));
      await pause(2 * DELAY_MS);
    },
    echomq: work,
    bullmq: true,
  },
  "Worker-priorities": {
    ...RUN,
    given: (scene) => scene.fill((at) => ({ priority: 1 + (at % 1000) })),
    echomq: work,
    bullmq: true,
  },
  "Worker-retries": {
    ...RUN,
    sizes: [100, 1000],
    given: (scene) => scene.fill(() => ({ attempts: 3, backoff: { type: "fixed", delay: DELAY_MS } })),
    echomq: (scene) =>
      scene.work(async (job) => {
        if ((scene.isBullmq ? job.attemptsMade : job.failures) < 2) throw new Error("Try again");
      }),
    bullmq: true,
  },
  "Worker-dying": { ...RUN, given: undefined, echomq: dead, bullmq: true, check: leaves("dead", everyJob) },
  "Worker-sandbox": {
    ...RUN,
    sizes: [100, 1000],
    async given(scene) {
      scene.file = join(scene.folder, "handler.cjs");
      writeFileSync(scene.file, "module.exports = async (job) => job.data.order;");
      await waiting(scene);
    },
    echomq: (scene) => scene.work(scene.file, { concurrency: 2, sandbox: "thread" }),
    bullmq: (scene) => scene.work(scene.file, { concurrency: 2, useWorkerThreads: true }),
  },
  "Worker.close": {
    of: "workers",
    sizes: [5, 20],
    async echomq(scene) {
      const worker = scene.worker(async () => {});
      await worker.waitUntilReady();
      await worker.close();
      return worker.isRunning();
    },
    bullmq: true,
    check: shows(false),
  },
  "WorkerJob.updateProgress": {
    ...IN_HANDLER,
    echomq: inHandler((job, at) => job.updateProgress(at + 1)),
    check: stores(async ({ queue, ids }) => (await queue.getJob(ids[0])).progress, everyJob),
  },
  "WorkerJob.log": { ...IN_HANDLER, echomq: inHandler((job, at) => job.log(`line ${at}`)), check: shows(everyJob) },
  BatchWorker: {
    ...RUN,
    echomq: (scene) =>
      until(scene.keep(new scene.library.BatchWorker(QUEUE, () => {}, scene.options)), "completed", scene.size),
  },
  QueueEvents: {
    ...RUN,
    async given(scene) {
      const events = scene.keep(new scene.library.QueueEvents(QUEUE, { ...scene.options, ...fromStart(scene) }));
      scene.heard = until(events, "completed", scene.size);
      await events.waitUntilReady();
    },
    async echomq(scene) {
      await waiting(scene);
      await Promise.all([scene.work(), scene.heard]);
    },
    bullmq: true,
  },
  "Limiter.run": {
    ...RUN,
    echomq: (scene) => workLimited(scene, { rate: { max: 1e6, duration: 1000 } }),
    bullmq: (scene) => scene.work(() => pause(1), { limiter: { max: 1e6, duration: 1000 } }),
  },
  "Limiter.run-full": {
    ...RUN,
    echomq: (scene) => workLimited(scene, { concurrency: 5 }),
    async bullmq(scene) {
      await scene.queue.setGlobalConcurrency(5);
      await scene.work(() => pause(1));
    },
  },
  "Limiter.status": { ...LIMITED, echomq: ({ limiter }) => limiter.status(), check: shows(({ size }) => size - 1) },
  "Limiter.pauseFor": {
    ...LIMITED,
    echomq: ({ limiter }) => limiter.pauseFor(2 * HOUR_MS),
    check: stores(async ({ limiter }) => (await limiter.status()).pausedMs > HOUR_MS, true),
  },
  "Limiter.resume": {
    ...LIMITED,
    echomq: ({ limiter }) => limiter.pauseFor(2 * HOUR_MS).then(() => limiter.resume()),
    check: stores(async ({ limiter }) => (await limiter.status()).pausedMs, 0),
  },
  limiters: { ...LIMITED, echomq: ({ queue }) => queue.limiters(), check: shows(({ size }) => size - 1) },
};

/** BullMQ is ready before its first read, and would miss the events in between. */
function fromStart({ isBullmq }) {
  return isBullmq && { lastEventId: "0" };
}
