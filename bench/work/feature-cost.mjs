/** Measures what a job costs with one feature (features.mjs), for a library with BullMQ's interface. */

import { startMeter } from "../meter.mjs";
import { JOB_NAME, PAYLOAD } from "../rows.mjs";

const CONCURRENCY = 10;
const WARM_UP_SINGLES = 3;
const BULK = 500;

let serial = 0;

/**
 * Returns jobs per second and CPU time per job. `single` adds one job or flow and waits until it completes. `backlog`
 * drains stored jobs.
 *
 * @param {{ library: object, connection: object, serverPid: number, isBullmq: boolean }} contender
 */
export async function featureCost(contender, feature, mode, jobs) {
  const { add, addMany, start, completed, close } = await openQueue(contender, feature);
  const size = 1 + (feature.children ?? 0);
  const count = Math.floor(jobs / size);
  const singles = async (from, past) => {
    for (let at = from; at < past; at++) await Promise.all([add(at), completed((at + 1) * size)]);
  };
  if (mode === "single") {
    start();
    await singles(0, WARM_UP_SINGLES);
  } else {
    const step = Math.floor(BULK / size);
    for (let at = 0; at < count; at += step) await addMany(at, Math.min(step, count - at));
  }
  const stop = startMeter(contender.serverPid);
  if (mode === "single") await singles(WARM_UP_SINGLES, WARM_UP_SINGLES + count);
  else {
    start();
    await completed(count * size);
  }
  const figures = stop(count * size);
  await close();
  return figures;
}

async function openQueue({ library, connection, isBullmq }, feature) {
  const { setup, options, worker: workerOptions } = (isBullmq && feature.bullmq) || feature;
  const name = `feature-${serial++}`;
  const childQueue = feature.isAcross ? `${name}-children` : name;
  const queue = new library.Queue(name, { connection });
  const flows = feature.children ? new library.FlowProducer({ connection }) : undefined;
  const events = feature.hasListener ? new library.QueueEvents(name, { connection }) : undefined;
  const handler = async (job) => {
    if (feature.failsOnce && (isBullmq ? job.attemptsMade === 0 : job.attempt === 1)) throw new Error("Try again");
    return 1;
  };
  const workers = [...new Set([name, childQueue])].map(
    (each) =>
      new library.Worker(each, handler, { connection, autorun: false, concurrency: CONCURRENCY, ...workerOptions }),
  );
  const completions = countCompletions(events === undefined ? workers : [events]);
  for (const worker of workers) worker.on("failed", () => {});
  await Promise.all([queue, flows, events].map((part) => part?.waitUntilReady?.()));
  await setup?.(queue);
  const job = (at) => ({
    name: JOB_NAME,
    data: PAYLOAD,
    opts: { removeOnComplete: feature.keep ?? true, ...options?.(at) },
  });
  const flow = (at) => ({
    ...job(at),
    queueName: name,
    children: Array.from({ length: feature.children }, () => ({ ...job(at), queueName: childQueue })),
  });
  return {
    add: (at) => (flows === undefined ? queue.add(JOB_NAME, PAYLOAD, job(at).opts) : flows.add(flow(at))),
    addMany: (from, length) =>
      (flows ?? queue).addBulk(Array.from({ length }, (_, at) => (flows ? flow : job)(from + at))),
    start: () => {
      for (const worker of workers) void worker.run();
    },
    completed: completions,
    close: async () => {
      await Promise.all([...workers, events, flows].map((part) => part?.close()));
      await queue.close();
    },
  };
}

/** Returns a function that resolves once the sources have reported a total number of completions. */
function countCompletions(sources) {
  let count = 0;
  let waiter;
  for (const source of sources) source.on("completed", () => ++count === waiter?.total && waiter.resolve());
  return (total) =>
    new Promise((resolve) => {
      waiter = { total, resolve };
      if (count >= total) resolve();
    });
}
