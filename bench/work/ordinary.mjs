/** Ordinary traffic in one process: many workers, handlers that wait 10 to 30 ms, 1 KB payloads and retry options. */

import { setTimeout as pause } from "node:timers/promises";
import { signal, startMeter } from "../meter.mjs";

export const DATA = { to: "ada@example.com", body: "x".repeat(980) };
const ARRIVAL_GAP_MS = 2;

/** With fewer, much of the measured client CPU is the optimising compiler. */
const WARM_UP_JOBS = 5000;

/** Returns the CPU time per job after two warm-up passes. Adding a backlog is not measured. */
export async function ordinary(driver, task) {
  await pass(driver, { ...task, isBacklog: true, jobs: Math.min(task.jobs * 8, WARM_UP_JOBS) }, "compile");
  await pass(driver, task, "warm-up");
  const { serverUs, clientUs } = await pass(driver, task, "measured");
  return { serverUs, clientUs };
}

async function pass(driver, { jobs, queues = 1, workers = 4, lanes = 0, isBacklog, serverPid }, name) {
  const laneNames = Array.from({ length: lanes }, (_, at) => `lane-${at}`);
  const open = await times(queues, (at) => driver.traffic(`${name}-${at}`, { lanes: laneNames }));
  const add = (at) => open[at % queues].add(DATA, laneNames[at % lanes]);
  const end = signal();
  let started = 0;
  let completed = 0;
  const handler = () => pause(10 + ((started++ * 7) % 21), { ok: true });
  const onCompleted = () => ++completed === jobs && end.tell();
  const startWorkers = () => times(workers, (at) => open[at % queues].work(handler, 10, onCompleted));

  await (isBacklog ? times(jobs, add) : startWorkers());
  const stop = startMeter(serverPid);
  if (isBacklog) await startWorkers();
  else {
    for (let at = 0; at < jobs; at++) {
      await add(at);
      await pause(ARRIVAL_GAP_MS);
    }
  }
  await end.heard;
  const figures = stop(jobs);
  await Promise.all(open.map((queue) => queue.close()));
  return figures;
}

function times(count, call) {
  return Promise.all(Array.from({ length: count }, (_, at) => call(at)));
}
