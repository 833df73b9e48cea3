/** EchoMQ, from the built package. Without a URL it is embedded: in a folder if `fsync` is set, otherwise in memory. */

import { JOB_NAME, PAYLOAD } from "../rows.mjs";
import { trafficOf } from "./traffic.mjs";

const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

/** `entry` selects another build. */
export async function open(url, { native, fsync, folder, entry = "../../dist/index.js" } = {}) {
  const library = await import(entry);
  const { createIdGenerator, FlowProducer, Queue, Worker } = library;
  const embedded = fsync === undefined ? "memory:" : { url: `file:${folder}`, fsync };
  const connection = url === "" ? embedded : { url, native };
  const openedAt = performance.now();
  const queue = new Queue("bench", { connection, logger: QUIET });
  await queue.waitUntilReady();
  const workers = [];
  const startWorker = async (name, handler, options) => {
    const worker = new Worker(name, handler, { connection, logger: QUIET, ...options });
    worker.on("error", () => {});
    workers.push(worker);
    await worker.waitUntilReady();
    return worker;
  };
  let flows;
  return {
    add: (data = PAYLOAD) => queue.add(JOB_NAME, data),
    addMany: (items) => queue.addBulk(items),
    traffic: trafficOf(library, connection),
    retryOptions: { attempts: 3, backoff: 0 },
    work: (handler, concurrency, { isKept = false } = {}) =>
      startWorker("bench", (job) => handler(job.data), {
        concurrency,
        removeOnComplete: isKept ? { count: 1000 } : true,
      }),
    workKeepingAll: (handler) =>
      startWorker("bench", (job) => handler(job.data), { concurrency: 100, removeOnComplete: false }),
    flow: async (children, onParent) => {
      flows = new FlowProducer({ connection });
      await startWorker("bench", async () => 1, { concurrency: 100 });
      await startWorker("bench-parents", async () => onParent(), { concurrency: 100 });
      const list = Array.from({ length: children }, () => ({ name: JOB_NAME, queueName: "bench", data: PAYLOAD }));
      return () => flows.add({ name: JOB_NAME, queueName: "bench-parents", data: PAYLOAD, children: list });
    },
    noName: "default",
    protocol: protocolOf(queue.jobs, createIdGenerator({ node: 1023, clock: Date.now })),
    queue,
    library,
    connection,
    startWorker,
    openedAt,
    weigh: (lane, weight) => queue.lane(lane).weight(weight),
    stopWorkers: async () => {
      await Promise.all(workers.splice(0).map((worker) => worker.close()));
    },
    list: () => queue.getJobs("pending", 0, 999),
    drain: () => queue.drain(),
    cleanWaiting: () => queue.clean({ state: "pending" }),
    obliterate: () => queue.obliterate({ force: true }),
    close: async () => {
      await Promise.all(workers.map((worker) => worker.close({ timeout: 1000 })));
      await flows?.close();
      await queue.close();
    },
  };
}

/** Calls that send one protocol command each. `turn` completes the given jobs and returns those it claimed. */
function protocolOf(jobs, generateId) {
  const payload = JSON.stringify(PAYLOAD);
  return {
    newId: () => generateId("JOB"),
    enqueue: () => jobs.enqueue("bench", generateId("JOB"), payload),
    admit: (count) =>
      jobs.admit(
        "bench",
        Array.from({ length: count }, () => ({ id: generateId("JOB"), payload, name: JOB_NAME })),
      ),
    turn: async (held, { want, leaseMs }) => {
      const settlements = held.map(({ id, token }) => ({ op: "c", id, token }));
      return (await jobs.turn("bench", { worker: "bench", leaseMs, want, settlements })).jobs;
    },
  };
}
