/**
 * Measures one job at a time with the worker in another process: the time from an add to the start of its handler, and
 * the time to add a job and receive its result. Run as a program, this file is that worker.
 */

import { fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { percentile } from "../meter.mjs";
import { JOB_NAME, PAYLOAD } from "../rows.mjs";
import { takeTurns } from "../runner/take-turns.mjs";

const PROGRAM = fileURLToPath(import.meta.url);
const CONCURRENCY = 10;

/** Long enough for the worker to be waiting again. */
const GAP_MS = 2;

/** The machine's speed drifts within a second, so contenders alternate after this many jobs. */
const JOBS_PER_TURN = 20;

/** Microseconds on a clock that all processes share. */
const nowUs = () => Number(process.hrtime.bigint() / 1000n);

/** Each opens a queue. With `hasResults`, it enables what the library needs to return results. */
const LIBRARIES = {
  echomq: async (connection, name, { entry = "../../dist/index.js" }) => {
    const { Queue, Worker } = await import(entry);
    const queue = new Queue(name, { connection });
    return {
      add: (data) => queue.add(JOB_NAME, data),
      addAndWait: (data) => queue.addAndWait(JOB_NAME, data),
      work: (handler) => new Worker(name, handler, { connection, concurrency: CONCURRENCY }).waitUntilReady(),
      close: () => queue.close(),
    };
  },
  bullmq: async (url, name, { hasResults }) => {
    const { Queue, QueueEvents, Worker } = await import("bullmq");
    const connection = addressOf(url);
    const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: hasResults ? 100 : true } });
    const events = hasResults ? new QueueEvents(name, { connection }) : undefined;
    await events?.waitUntilReady();
    return {
      add: (data) => queue.add(JOB_NAME, data),
      addAndWait: async (data) => (await queue.add(JOB_NAME, data)).waitUntilFinished(events),
      work: async (handler) => {
        await events?.close();
        await new Worker(name, handler, { connection, concurrency: CONCURRENCY }).waitUntilReady();
      },
      close: () => Promise.all([queue.close(), events?.close()]),
    };
  },
  "bee-queue": async (url, name, { hasResults }) => {
    const { default: BeeQueue } = await import("bee-queue");
    const settings = { redis: addressOf(url), sendEvents: hasResults, storeJobs: hasResults, removeOnSuccess: true };
    const queue = await new BeeQueue(name, { ...settings, isWorker: false, getEvents: hasResults }).ready();
    return {
      add: (data) => queue.createJob(data).save(),
      // The job's own event is lost if it overtakes the reply to `save`. Only one job runs at a time.
      addAndWait: (data) => Promise.all([once(queue, "job succeeded"), queue.createJob(data).save()]),
      work: async (handler) => {
        await queue.close();
        (await new BeeQueue(name, { ...settings, getEvents: false }).ready()).process(CONCURRENCY, handler);
      },
      close: () => queue.close(),
    };
  },
};

function addressOf(url) {
  const { hostname, port } = new URL(url);
  return { host: hostname, port: Number(port) };
}

/**
 * Returns each contender's medians by round, in µs, of `add to start` or `addAndWait`, after as many jobs of warm-up.
 * A contender has a `library`, and an `entry` for another build of EchoMQ. `earlierJobs` run first and without pauses,
 * so that Node.js has optimised the code of both processes.
 */
export async function roundTrips(contenders, url, measure, { rounds, ...counts }) {
  const medians = [];
  for (let round = 0; round < rounds; round++) medians.push(await measureRound(contenders, url, measure, counts));
  return contenders.map((_, at) => medians.map((round) => round[at]));
}

async function measureRound(contenders, url, measure, { jobs, earlierJobs }) {
  const hasResults = measure === "addAndWait";
  const workers = [];
  const trips = [];
  try {
    for (const { library, entry } of contenders) {
      const task = [library, url, `trip-${nowUs()}`, { hasResults, entry }];
      workers.push(fork(PROGRAM, [JSON.stringify(task)]));
      trips.push(await openTrip(workers.at(-1), task, earlierJobs));
    }
    await takeTurns(trips, (trip) => trip.run(JOBS_PER_TURN), Math.ceil((2 * jobs) / JOBS_PER_TURN));
    return await Promise.all(trips.map(async (trip) => percentile((await trip.end()).slice(-jobs), 0.5)));
  } finally {
    for (const worker of workers) worker.kill("SIGKILL");
  }
}

/** Opens the producer for a worker process. `end` closes it, and returns the time of every job. */
async function openTrip(worker, [library, url, name, options], earlierJobs) {
  const failed = once(worker, "exit").then(() => Promise.reject(new Error(`The ${library} worker ended early`)));
  await Promise.race([once(worker, "message"), failed]);
  const queue = await LIBRARIES[library](url, name, options);
  const send = options.hasResults ? queue.addAndWait : queue.add;
  for (let at = 0; at < earlierJobs; at++) await send({ ...PAYLOAD, sentAt: nowUs() });
  const times = [];
  return {
    async run(jobs) {
      for (let at = 0; at < jobs; at++) {
        const sentAt = nowUs();
        await send({ ...PAYLOAD, sentAt });
        times.push(nowUs() - sentAt);
        await pause(GAP_MS);
      }
    },
    async end() {
      worker.send("report");
      const [waits] = await Promise.race([once(worker, "message"), failed]);
      await queue.close();
      return options.hasResults ? times : waits;
    },
  };
}

async function work([library, ...task]) {
  const waits = [];
  const queue = await LIBRARIES[library](...task);
  await queue.work(async ({ data }) => waits.push(nowUs() - data.sentAt));
  process.on("message", () => process.send(waits)).on("disconnect", () => process.exit());
  process.send("ready");
}

if (process.argv[1] === PROGRAM) await work(JSON.parse(process.argv[2]));
