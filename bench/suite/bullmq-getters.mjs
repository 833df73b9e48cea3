/**
 * The server CPU of BullMQ's getters on both backends: `npm run bench -- bullmq-getters [rounds] [jobs] [filter]`.
 *
 * The backends take turns on one server, with Lua scripts. Calls are sequential, so each pays for its round trips.
 * The backend remembers IDs, so the rows of `newQueue` show the first call of a `Queue`.
 */

import { createRedisBackend, FlowProducer, Job, Queue, QueueGetters, Worker } from "bullmq";
import { Redis } from "iovalkey";
import { createBackend } from "../../dist/integrations/bullmq/index.js";
import { startBenchServer } from "../bench-server.mjs";
import { spread } from "../report.ts";

const [rounds = 5, jobs = 10_000] = process.argv.slice(2, 4).map(Number);
const filter = new RegExp(process.argv[4] ?? "");
const HOUR = 3_600_000;

/** A sample repeats its call until the server has used this much CPU, in microseconds. */
const SAMPLE_US = 3000;

/** A call that uses this much is steady enough to be sampled once. */
const LONG_US = 50_000;

const STATES = ["Waiting", "Prioritized", "Delayed", "Active", "Completed", "Failed", "WaitingChildren"];

/** @type {[object: string, method: string, ...args: unknown[]][]} */
const GETTERS = [
  ["queue", "getRanges", ["waiting"], 0, -1],
  ["queue", "getRanges", ["prioritized"], 0, -1],
  ["queue", "getRanges", ["completed"], 0, -1],
  ["queue", "getRanges", ["waiting"], 0, 19],
  ["newQueue", "getRanges", ["waiting"], 0, -1],
  ["newQueue", "getRanges", ["waiting"], 0, 19],
  ["newQueue", "getRanges", ["prioritized"], jobs / 2, jobs / 2 + 99],
  ["newQueue", "getWaiting", 0, 19],
  ...["getJob", "getJobState", "getJobLogs"].map((name) => ["newQueue", name, "one"]),
  ["queue", "getJobs", ["waiting"]],
  ...STATES.map((state) => ["queue", `get${state}`, 0, 19]),
  ...STATES.map((state) => ["queue", `get${state}Count`]),
  ...["getJob", "getJobState", "getJobLogs", "getDeduplicationJobId"].map((name) => ["queue", name, "one"]),
  ...["count", "getJobCounts", "getMeta", "getVersion", "isPaused", "isMaxed"].map((name) => ["queue", name]),
  ...["getGlobalConcurrency", "getGlobalRateLimit", "getRateLimitTtl"].map((name) => ["queue", name]),
  ...["getWorkers", "getWorkersCount", "getQueueEvents", "exportPrometheusMetrics"].map((name) => ["queue", name]),
  ["queue", "getDebounceJobId", "one"],
  ["queue", "getJobCountByTypes", "waiting", "delayed"],
  ["queue", "getCountsPerPriority", [0, 1, 2]],
  ["queue", "getMetrics", "completed"],
  ["queue", "getJobScheduler", "s1"],
  ["queue", "getJobSchedulers"],
  ["queue", "getJobSchedulersCount"],
  ["queue", "getDependencies", "parent", "pending", 0, 19],
  ["queue", "getDependencies", "parent", "processed", 0, 19],
  ...["getState", "isWaiting", "isActive", "isDelayed", "isCompleted", "isFailed"].map((name) => ["job", name]),
  ...["isWaitingChildren", "getChildrenValues", "getIgnoredChildrenFailures"].map((name) => ["parent", name]),
  ["parent", "getFailedChildrenValues"],
  ["readyParent", "getChildrenValues"],
  ["smallParent", "getChildrenValues"],
  ["parent", "getDependenciesCount"],
  ["parent", "getDependencies"],
  ["parent", "getDependencies", { processed: { count: 20 } }],
  ["parent", "getDependencies", { unprocessed: { count: 20 } }],
  ["failedParent", "getDependencies", { failed: { count: 20 } }],
  ["failedParent", "getDependencies", { ignored: { count: 20 } }],
  ["flows", "getFlow", { id: "parent", queueName: "main" }],
];

const INTERNAL = ["getSpanOperation", "isInState", "getBackend", "getNode", "getChildren"];
const unmeasured = [Queue, QueueGetters, Job, FlowProducer]
  .flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype))
  .filter((name) => /^(?:get|is)[A-Z]/.test(name) && !INTERNAL.includes(name))
  .filter((name) => !GETTERS.some(([, method]) => method === name));
if (unmeasured.length > 0) throw new Error(`Add these getters to the benchmark: ${unmeasured.join(", ")}`);

const server = await startBenchServer();
const address = { host: "127.0.0.1", port: Number(new URL(server.url).port) };
const client = new Redis(address);

async function inPages(count, work) {
  for (let at = 0; at < count; at += 500) await work(Array.from({ length: Math.min(500, count - at) }, (_, n) => n));
}

/**
 * `jobs` each are waiting, prioritized, delayed, completed and children of `parent`, of which half are done. The
 * completed ones are the children of `readyParent`.
 */
async function fill(backend, db) {
  const options = { connection: { ...address, db }, prefix: "bull" };
  const queue = new Queue("main", options, backend);
  const flows = new FlowProducer(options, backend);
  const [worker, childWorker] = ["main", "children"].map(
    (name) => new Worker(name, null, { ...options, lockDuration: HOUR, metrics: { maxDataPoints: 10 } }, backend),
  );
  const add = (count, opts) =>
    inPages(count, (page) => queue.addBulk(page.map((n) => ({ name: "job", data: { n }, opts }))));
  const take = (from, count, finish) =>
    inPages(count, (page) => Promise.all(page.map(() => from.getNextJob("token", { block: false }).then(finish))));
  const complete = (job) => job.moveToCompleted(1, "token", false);
  const addParent = async (root, count, queueName, optsOf = () => ({})) => {
    const children = Array.from({ length: count }, (_, n) => ({ name: "child", queueName, opts: optsOf(n) }));
    return (await flows.add({ name: "parent", ...root, children })).job;
  };
  const readyParent = await addParent({ queueName: "parents" }, jobs, "main");
  const smallParent = await addParent({ queueName: "parents" }, 5, "main");
  await take(worker, jobs + 5, complete);
  const policyOf = (n) => (n % 2 === 0 ? { failParentOnFailure: true } : { ignoreDependencyOnFailure: true });
  const failedParent = await addParent({ queueName: "parents" }, jobs / 20, "main", policyOf);
  await add(jobs + 100);
  await take(worker, jobs / 20, (job) => job.moveToFailed(new Error("failed"), "token", false));
  await take(worker, 100);
  await add(jobs, { priority: 2 });
  await add(jobs, { delay: HOUR });
  const job = await queue.add("job", {}, { jobId: "one", deduplication: { id: "one" } });
  for (let n = 0; n < 100; n++)
    await Promise.all([job.log("line"), queue.upsertJobScheduler(`s${n}`, { every: HOUR })]);
  const parent = await addParent({ queueName: "main", opts: { jobId: "parent" } }, jobs, "children");
  await take(childWorker, jobs / 2, complete);
  const opened = [queue, flows, worker, childWorker];
  return {
    queue,
    flows,
    job,
    parent,
    readyParent,
    smallParent,
    failedParent,
    opened,
    get newQueue() {
      // BullMQ's own backend remembers nothing, and would pay for a new connection.
      if (backend === createRedisBackend) return queue;
      opened.push(new Queue("main", { ...options, skipMetasUpdate: true }, backend));
      return opened.at(-1);
    },
  };
}

async function serverUs() {
  const times = [...(await client.info("cpu")).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)];
  return times.reduce((total, [, seconds]) => total + seconds * 1e6, 0);
}

async function sample(call, times) {
  const before = await serverUs();
  for (let n = 0; n < times; n++) await call();
  return ((await serverUs()) - before) / times;
}

const sides = [await fill(createRedisBackend, 0), await fill(createBackend(), 1)];
console.log(`Server CPU µs per call with ${jobs} jobs per state, medians of ${rounds} rounds.\n`);
console.log("| Getter | Redis backend | EchoMQ backend | Ratio |\n| --- | --- | --- | --- |");
for (const [object, method, ...args] of GETTERS) {
  const title = `${object}.${method}(${JSON.stringify(args).slice(1, -1)})`;
  if (!filter.test(title)) continue;
  const calls = sides.map((side) => () => side[object][method](...args));
  await calls[1]();
  const isLong = (await sample(calls[0], 1)) > LONG_US;
  const times = isLong ? 1 : Math.ceil(SAMPLE_US / Math.max(await sample(calls[0], 2), 30));
  const samples = [[], []];
  for (let round = 0; round < (isLong ? 1 : rounds); round++)
    for (const [at, call] of calls.entries()) samples[at].push(await sample(call, times));
  const [theirs, ours] = samples.map((all) => spread(all).median);
  console.log(`| \`${title}\` | ${theirs.toFixed(0)} | ${ours.toFixed(0)} | ${(ours / theirs).toFixed(1)} |`);
}
await Promise.all(sides.flatMap(({ opened }) => opened.map((each) => each.close())));
client.disconnect();
await server.stop();
