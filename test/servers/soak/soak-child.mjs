/**
 * A soak process: a worker, and in one process also the producer. It uses the built package, as a user's would.
 *
 * Arguments: URL, queue, seed, and adds per second (0 for none). Each step prints one unbuffered line, so the output is
 * complete after a kill:
 *
 * - `ready`: it now handles signals
 * - `added <job> <tries>`: an add was acknowledged, after that many unacknowledged tries
 * - `start <job> <token>`: a handler starts; `threw <job> <token>`: it throws
 * - `settled`, `failed`, `lost <job> <token>`: the outcome, as confirmed by the server
 * - `heap <bytes>`: the heap size after garbage collection; `drained`: the producer has stopped
 * - `broke <text>`: an uncaught error, which ends the process
 *
 * On standard input, `stop` stops the producer and `heap` requests the heap size. SIGTERM closes the worker.
 */

import { writeSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { Queue, QueueEvents, Worker } from "../../../dist/index.js";

const [url, name, seed, perSecond] = process.argv.slice(2);

/** How often the producer adds, in ms. */
const TICK_MS = 100;

/** The most adds in flight, which bounds them during an outage. */
const ADDS_MAX = 500;

/** Plain traffic, which takes the fast paths, alternates with mixed features after this many ms. */
const PHASE_MS = 15_000;

const print = (...words) => writeSync(1, `${words.join(" ")}\n`);

let state = Number(seed) >>> 0;
function random() {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  return state / 2 ** 32;
}

const worker = new Worker(
  name,
  async (job, { token }) => {
    print("start", job.id, token);
    await pause(job.data.ms);
    if (job.data.reports) await Promise.allSettled([job.log("working"), job.updateProgress(50)]);
    if (job.data.does === "fail" || (job.data.does === "stumble" && job.attempts === 1)) {
      print("threw", job.id, token);
      throw new Error(job.data.does);
    }
    return { ms: job.data.ms };
  },
  {
    connection: url,
    concurrency: 10,
    lease: 2000,
    heartbeatInterval: 250,
    attempts: 3,
    backoff: 50,
    // A job may be in the hands of many processes that die; that must not count as its own fault.
    crashLimit: 1000,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
  },
);
worker.on("completed", (job) => print("settled", job.id, job.token));
worker.on("failed", (job) => print("failed", job.id, job.token));
worker.on("lease-lost", (job, { id }) => print("lost", id, job?.token ?? 0));
worker.on("error", () => {});

const queue = new Queue(name, { connection: url, logger: { debug() {}, info() {}, warn() {}, error() {} } });
queue.on("error", () => {});
const producer = { isAdding: Number(perSecond) > 0, adds: 0 };

/** Adds one job until that is acknowledged, under the id that the first try had. */
async function addOne() {
  const chance = random();
  const data = { ms: Math.floor(random() * 20), does: chance < 0.01 ? "fail" : chance < 0.05 ? "stumble" : "work" };
  const isMixed = Math.floor(performance.now() / PHASE_MS) % 2 === 1;
  const sometimes = (share, options) => (isMixed && random() < share ? options : {});
  Object.assign(data, sometimes(0.1, { reports: true }));
  const options = {
    removeOnComplete: 100,
    ...sometimes(0.5, { removeOnComplete: true }),
    ...sometimes(0.2, { delay: Math.floor(random() * 2000) }),
    ...sometimes(0.4, { lane: `lane-${Math.floor(random() * 5)}` }),
    ...sometimes(0.1, { priority: Math.floor(random() * 10) }),
    ...sometimes(0.1, { keepResult: 2000 }),
    ...sometimes(0.1, { deduplication: { id: `key-${state}` } }),
  };
  producer.adds += 1;
  let id;
  for (let tries = 0, isAdded = false; !isAdded; tries++) {
    try {
      const job = await queue.add("step", data, id === undefined ? options : { ...options, id });
      print("added", job.id, tries);
      isAdded = true;
    } catch (error) {
      id ??= error.details?.id;
      await pause(100);
    }
  }
  producer.adds -= 1;
}

/** Adds until it is stopped, then waits for the adds in flight. */
async function produce() {
  new QueueEvents(name, { connection: url }).on("completed", () => {}).on("error", () => {});
  while (producer.isAdding) {
    for (let left = (Number(perSecond) * TICK_MS) / 1000; left > 0 && producer.adds < ADDS_MAX; left--) void addOne();
    await pause(TICK_MS);
  }
  while (producer.adds > 0) await pause(10);
  print("drained");
}

const words = {
  stop() {
    producer.isAdding = false;
  },
  heap() {
    globalThis.gc();
    print("heap", process.memoryUsage().heapUsed);
  },
};
for (const event of ["uncaughtException", "unhandledRejection"]) {
  process.on(event, (error) => {
    print("broke", JSON.stringify(String(error?.stack ?? error)));
    process.exit(1);
  });
}
createInterface({ input: process.stdin }).on("line", (word) => words[word]?.());

async function close() {
  await worker.close();
  await queue.close();
  process.exit(0);
}
process.on("SIGTERM", () => void close());
if (producer.isAdding) void produce();
print("ready");
