/** Fills and drains folders for full-heap.long.test.ts. Arguments: a program, its input, and connections. */

import { once } from "node:events";
import { defineQueue, Queue, Worker } from "echomq";

const [program, input, ...connections] = process.argv.slice(2);

/** V8 stores this with two bytes for each character, and so also the ASCII text that is cut from it. */
const DOCUMENT = `“${"x".repeat(900_000)}`;
const text = (length) => DOCUMENT.slice(1, 1 + length);

const JOBS = {
  tiny: (n) => ({ data: { n } }),
  ordinary: (n) => ({ data: { n, html: text(5000) } }),
  // Two of these leave a third of a page of the heap unused.
  large: () => ({ data: { html: text(88_000) } }),
  mixed: (n) => ({ data: { html: text(n % 200 === 0 ? 900_000 : 10) } }),
  lanes: (n) => ({ data: { n }, opts: { lane: `tenant-${n}`, jobId: `order-${n}` } }),
};

const documents = defineQueue("documents", { jobs: { send: {} }, workflows: { read: { ifExhausted: "block" } } });
const queues = connections.map((connection) => new Queue(documents, { connection }));

const handlers = documents.handlers({
  send() {},
  async read(_job, { step }) {
    for (const page of ["first", "second"]) await step.run(page, () => text(400_000));
  },
});

async function fill() {
  for (let added = 0; ; ) {
    for (const queue of queues) {
      const adds = Array.from({ length: 50 }, (_, at) => JOBS[input](added + at));
      const outcomes = await Promise.allSettled(adds.map(({ data, opts }) => queue.add("send", data, opts)));
      added += outcomes.filter(({ status }) => status === "fulfilled").length;
      const error = outcomes.find(({ status }) => status === "rejected")?.reason;
      if (error === undefined) continue;
      globalThis.gc();
      const { heapUsed } = process.memoryUsage();
      return { added, code: error.code, heapUsed, ...(await queue.getMemory()) };
    }
  }
}

async function drain() {
  let completed = 0;
  await Promise.all(queues.map((queue) => queue.getOverview()));
  for (const connection of connections) {
    const worker = new Worker(documents, handlers, { connection, concurrency: 10 }).on("completed", () => completed++);
    await once(worker, "drained");
    await worker.close();
  }
  return { completed };
}

async function history() {
  await queues[0].addBulk(Array.from({ length: Number(input) }, () => ({ name: "read", data: {} })));
  return await drain();
}

/** Deletes the jobs in one call, and returns what stays on the heap. */
async function remove() {
  for (let n = 0; n < 100; n++) await queues[0].add("send", { html: text(900_000) });
  await queues[0].drain();
  await queues[0].add("send", {});
  globalThis.gc();
  return process.memoryUsage();
}

/** Each job stores a short excerpt of its own large response. Returns what stays on the heap. */
async function excerpts() {
  const excerpt = (id) => `${id}${text(500_000)}`.slice(0, Number(input));
  const queue = new Queue("pages", { connection: connections[0] });
  queues.push(queue);
  for (let n = 0; n < 100; n++) await queue.add(excerpt(n), {}, { attempts: 1 });
  const fetchPage = async (job) => {
    await job.log(excerpt(job.id));
    throw new Error(excerpt(job.id));
  };
  const worker = new Worker("pages", fetchPage, { connection: connections[0] });
  await once(worker, "drained");
  await worker.close();
  globalThis.gc();
  return process.memoryUsage();
}

/** A workflow adds jobs that nobody runs, until the folder holds it up. */
async function fanOut() {
  const queue = new Queue("files", { connection: connections[0] });
  queues.push(queue);
  await queue.add("split", {});
  const split = async (_job, { step }) => {
    for (let n = 0; ; n++) await step.add(`page-${n}`, documents.job("send", { html: text(30_000) }));
  };
  const worker = new Worker("files", split, { connection: connections[0] });
  await once(worker, "drained");
  await worker.close();
  return await queue.getMemory();
}

console.log(JSON.stringify(await { fill, drain, history, remove, excerpts, fanOut }[program]()));
for (const queue of queues) await queue.close();
