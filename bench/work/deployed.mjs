/** Ordinary traffic as it is deployed: this process is the producer, and each worker has a process of its own. */

import { setTimeout as pause } from "node:timers/promises";
import { startMeter } from "../meter.mjs";
import { DATA } from "./ordinary.mjs";
import { startWorkerProcess } from "./worker-process.mjs";

const QUEUE = "deployed";
const WORKERS = 2;
const CONCURRENCY = 20;
const BULK = 500;
const ARRIVAL_GAP_MS = 2.5;

/** With fewer, much of the measured client CPU is the optimising compiler. */
const WARM_UP_JOBS = 3000;

/** Asking the workers for their progress costs CPU time too. */
const POLL_MS = 100;

/** Returns the CPU time per job of the server, and of the producer and the workers together. Adds count. */
export async function deployed(driver, task) {
  const { jobs, isBacklog, isKept, isLimited, hasTenantLimits, isDefined, tenants, serverPid } = task;
  const queue = await driver.traffic(QUEUE, { isKept, isLimited, hasTenantLimits, isDefined, tenants, lanes: [] });
  const start = () => startWorkerProcess({ concurrency: CONCURRENCY, ...task, queue: QUEUE });
  const workers = await Promise.all(Array.from({ length: task.workers ?? WORKERS }, start));
  const sumOf = async (figure) =>
    (await Promise.all(workers.map((worker) => worker.ask()))).reduce((sum, reply) => sum + reply[figure], 0);
  let added = 0;
  const run = async (add, count) => {
    await add(queue, count);
    added += count;
    while ((await sumOf("completed")) < added) await pause(POLL_MS);
    await queue.pruneTags?.();
  };

  await run(addBacklog, Math.min(5 * jobs, WARM_UP_JOBS));
  if (!isBacklog) await run(addSingly, Math.ceil(jobs / 3));
  const workersBefore = await sumOf("cpuUs");
  const stop = startMeter(serverPid);
  await run(isBacklog ? addBacklog : addSingly, jobs);
  const { serverUs, clientUs } = stop(jobs);
  const workersUs = ((await sumOf("cpuUs")) - workersBefore) / jobs;
  await Promise.all([queue.close(), ...workers.map((worker) => worker.kill())]);
  return { serverUs, clientUs: clientUs + workersUs };
}

async function addBacklog(queue, count) {
  for (let left = count; left > 0; left -= BULK) await queue.addMany(Array(Math.min(left, BULK)).fill(DATA));
}

/** Adds on a fixed schedule, so that a faster library does not get denser traffic. */
async function addSingly(queue, count) {
  const startedAt = performance.now();
  for (let at = 0; at < count; at++) {
    await pause(Math.max(0, startedAt + at * ARRIVAL_GAP_MS - performance.now()));
    await queue.add(DATA);
  }
}
