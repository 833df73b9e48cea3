/**
 * bee-queue, set up for throughput: separate producer and worker, no events, no stored job objects, and completed jobs
 * removed. It checks for delayed jobs at each due time instead of once a second.
 */

import BeeQueue from "bee-queue";
import { PAYLOAD } from "../rows.mjs";

export async function open(url) {
  const { hostname, port } = new URL(url);
  const settings = {
    redis: { host: hostname, port: Number(port) },
    sendEvents: false,
    getEvents: false,
    storeJobs: false,
    removeOnSuccess: true,
    removeOnFailure: false,
  };
  const queue = new BeeQueue("bench", { ...settings, isWorker: false });
  queue.on("error", () => {});
  await queue.ready();
  const workers = [];
  const jobOf = (data, options) => {
    const job = queue.createJob(data);
    if (options?.delay !== undefined) job.delayUntil(Date.now() + options.delay);
    if (options?.attempts !== undefined) job.retries(options.attempts - 1).backoff("immediate");
    return job;
  };
  return {
    add: (data = PAYLOAD) => jobOf(data).save(),
    addMany: async (items) => {
      const errors = await queue.saveAll(items.map(({ data, opts }) => jobOf(data, opts)));
      if (errors.size > 0) throw new AggregateError(errors.values(), "Some jobs were not saved.");
    },
    traffic: (name) => openTraffic(name, settings),
    retryOptions: { attempts: 3 },
    noName: "",
    work: async (handler, concurrency) => {
      const worker = new BeeQueue("bench", { ...settings, activateDelayedJobs: true, delayedDebounce: 1 });
      worker.on("error", () => {});
      await worker.ready();
      worker.process(concurrency, (job) => handler(job.data));
      workers.push(worker);
    },
    stopWorkers: async () => {
      await Promise.all(workers.splice(0).map((worker) => worker.close()));
    },
    list: () => queue.getJobs("waiting", { start: 0, end: 999 }),
    obliterate: () => queue.destroy(),
    close: async () => {
      // bee-queue cannot close while a handler is running.
      process.exit(0);
    },
  };
}

/** Opens a queue for the ordinary workloads that keep no results. */
async function openTraffic(name, settings) {
  const queue = await new BeeQueue(name, { ...settings, isWorker: false }).ready();
  const open = [queue];
  const jobOf = (data) => queue.createJob(data).retries(2).backoff("exponential", 1000);
  return {
    add: (data) => jobOf(data).save(),
    addMany: (list) => queue.saveAll(list.map(jobOf)),
    work: async (handler, concurrency, onCompleted) => {
      const worker = new BeeQueue(name, { ...settings, activateDelayedJobs: true }).on("succeeded", onCompleted);
      open.push(worker);
      await worker.ready();
      worker.process(concurrency, () => handler());
    },
    close: () => Promise.all(open.map((one) => one.close())),
  };
}
