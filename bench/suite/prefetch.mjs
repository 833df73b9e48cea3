/**
 * What prefetch saves and costs with handlers of 10 to 30 ms: `npm run bench -- prefetch [--quick]`.
 *
 * Each worker has 20 slots and a process of its own, which runs this file too. A worker logs to a file without
 * buffering, so the log shows exactly what it had started and finished when it was killed.
 */

import { mkdtempSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";
import { percentile } from "../meter.mjs";
import { shown } from "../report.ts";
import { JOB_NAME } from "../rows.mjs";
import { infoOf } from "../wire.ts";
import { ordinaryWait, serveParent, startProcess } from "../work/worker-process.mjs";

const FILE = fileURLToPath(import.meta.url);
const CONCURRENCY = 20;
const SIZES = process.argv.includes("--quick")
  ? { backlog: 1000, bursts: 5, crashes: 2 }
  : { backlog: 4000, bursts: 40, crashes: 15 };

/** Each burst is more than the two workers have slots for, and they finish it before the next. */
const BURST = { jobs: 100, gapMs: 90 };

/** A worker is killed after this long, plus up to as much again. By then, prefetch has its full size. */
const CRASH_AFTER_MS = 250;
const CRASH_BACKLOG = 1000;

/** The time in ms, on a clock that all processes share. */
const now = () => Number(process.hrtime.bigint()) / 1e6;

async function runWorker({ url, name, options, log }) {
  const file = log === undefined ? undefined : openSync(log, "w");
  const endedAt = new Map();
  let times = { start: [], acknowledgement: [] };
  const handler = async ({ id, data }) => {
    times.start.push(now() - data.addedAt);
    if (file !== undefined) writeSync(file, `started ${id}\n`);
    await ordinaryWait();
    if (file !== undefined) writeSync(file, `finished ${id}\n`);
    endedAt.set(id, now());
  };
  const worker = new Worker(name, handler, { connection: url, concurrency: CONCURRENCY, ...options });
  await worker.on("completed", ({ id }) => times.acknowledgement.push(now() - endedAt.get(id))).waitUntilReady();
  serveParent(() => {
    const taken = times;
    times = { start: [], acknowledgement: [] };
    return taken;
  });
}

function add(queue, count) {
  const data = { addedAt: now() };
  return queue.addBulk(Array.from({ length: count }, () => ({ name: JOB_NAME, data })));
}

/** Runs `work` beside the workers until all its jobs are complete. Returns the times that the workers took. */
async function timesOf(workers, jobs, work) {
  await work();
  const replies = [];
  const all = (name) => replies.flatMap((reply) => reply[name]);
  while (all("acknowledgement").length < jobs) {
    await pause(50);
    replies.push(...(await Promise.all(workers.map((worker) => worker.ask()))));
  }
  return all;
}

async function measureTraffic(url, name, options) {
  const queue = new Queue(name, { connection: url });
  const workers = await Promise.all([1, 2].map(() => startProcess(FILE, { url, name, options })));
  const backlog = (jobs) => timesOf(workers, jobs, () => add(queue, jobs));
  const counts = async () => {
    const { cmdstat_evalsha: scripts } = await infoOf(url, "commandstats");
    return [Number(/calls=(\d+)/.exec(scripts)[1]), Number((await infoOf(url, "stats")).total_commands_processed)];
  };
  await backlog(SIZES.backlog / 2);
  const before = await counts();
  const acknowledgements = (await backlog(SIZES.backlog))("acknowledgement");
  const [calls, commands] = (await counts()).map((count, at) => (count - before[at]) / SIZES.backlog);
  const bursts = await timesOf(workers, SIZES.bursts * BURST.jobs, async () => {
    for (let left = SIZES.bursts; left > 0; left--) await Promise.all([add(queue, BURST.jobs), pause(BURST.gapMs)]);
  });
  await Promise.all([queue.close(), ...workers.map((worker) => worker.kill())]);
  return {
    "Backlog: calls per job": calls,
    "Backlog: server commands per job": commands,
    "Backlog: from a handler's end to `completed`, median ms": percentile(acknowledgements, 0.5),
    "Backlog: the same, 99th percentile": percentile(acknowledgements, 0.99),
    [`Bursts of ${BURST.jobs} jobs: from add to start, median ms`]: percentile(bursts("start"), 0.5),
    "Bursts: the same, 99th percentile": percentile(bursts("start"), 0.99),
  };
}

/** Kills a worker in the middle of a backlog. Returns how far each job had got that it left active. */
async function crash(url, name, options, log) {
  const queue = new Queue(name, { connection: url });
  await add(queue, CRASH_BACKLOG);
  const worker = await startProcess(FILE, { url, name, options, log });
  await pause(CRASH_AFTER_MS * (1 + Math.random()));
  await worker.kill();
  const lines = new Set(readFileSync(log, "utf8").split("\n"));
  const active = await queue.getJobs("active", 0, CRASH_BACKLOG - 1);
  await queue.close();
  return active.map(({ id }) => ["finished", "started"].find((stage) => lines.has(`${stage} ${id}`)) ?? "claimed");
}

async function measureCrashes(url, name, options) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  const stages = [];
  try {
    for (let at = 0; at < SIZES.crashes; at++)
      stages.push(...(await crash(url, `${name}-${at}`, options, join(folder, "log"))));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  const mean = (stage) => stages.filter((each) => each === stage).length / SIZES.crashes;
  return {
    "Per crash: running jobs, which run again": mean("started"),
    "Per crash: finished jobs that run again": mean("finished"),
    "Per crash: unstarted jobs that wait for their lease to expire": mean("claimed"),
  };
}

async function compare() {
  const server = await startBenchServer();
  const columns = [];
  try {
    for (const [name, options] of Object.entries({ default: {}, off: { prefetch: 0 } })) {
      const traffic = await measureTraffic(server.url, name, options);
      columns.push({ ...traffic, ...(await measureCrashes(server.url, name, options)) });
    }
  } finally {
    await server.stop();
  }
  const rows = Object.keys(columns[0]).map((label) => [label, ...columns.map((column) => shown(column[label]))]);
  const table = [["Measure", "Default", "`prefetch: 0`"], ["---", "---:", "---:"], ...rows];
  console.log(`Lua, handlers of 10 to 30 ms, and two worker processes with ${CONCURRENCY} slots each, in one run.`);
  console.log(`Crash figures are means of ${SIZES.crashes} kills of a single worker.\n`);
  console.log(table.map((cells) => `| ${cells.join(" | ")} |`).join("\n"));
}

await (process.send === undefined ? compare() : runWorker(JSON.parse(process.argv[2])));
