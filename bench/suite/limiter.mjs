/**
 * One tenant's backlog in three queues that share a limiter of 1,000 permits a second, and a second tenant's wait.
 *
 * Usage: node bench/suite/limiter.mjs [JOBS [PER_SECOND]]. The default of 100,000 jobs takes 100 seconds.
 */

import { setTimeout as sleep } from "node:timers/promises";
import Valkey from "iovalkey";
import { Limiter, Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";

const JOBS = Number(process.argv[2] ?? 100_000);
const PER_SECOND = Number(process.argv[3] ?? 1000);
if (!Number.isInteger(JOBS) || !(JOBS >= 3 * PER_SECOND)) throw new Error("JOBS must be at least 3 times PER_SECOND");

const QUEUES = ["first", "second", "third"];
const CONCURRENCY = 50;
const CHUNK = 100;

/** The pause between the second tenant's jobs. It moves them through every part of the limiter's window. */
const PROBE_PAUSE_MS = 137;

/** The benchmark fails if it takes this many times as long as the rate allows. */
const PATIENCE = 3;

const server = await startBenchServer();
const connection = server.url;
const admin = new Valkey(Number(new URL(connection).port), "127.0.0.1");
const limiter = new Limiter("api", { rate: { max: PER_SECOND, duration: "1s" }, connection });
const queues = QUEUES.map((name) => new Queue(name, { connection }));
const seen = { starts: 0, permits: 0, backlog: JOBS, firstAt: 0, lastAt: 0 };

/**
 * The second tenant's current job: the handler start with which it first asked, and the permits that others have got
 * since. `later` leaves out the requests that were sent before its own, which the server answers first in any case.
 */
let waiter;
const waits = [];

function handler({ lane }, context) {
  const start = ++seen.starts;
  if (lane === "quiet") waiter ??= { start, all: 0, later: 0 };
  return limiter.run(context, () => {
    seen.lastAt = performance.now();
    if (seen.permits++ === 0) seen.firstAt = seen.lastAt;
    if (lane === "quiet") {
      waits.push(waiter);
      waiter = undefined;
      return;
    }
    seen.backlog -= 1;
    if (waiter === undefined) return;
    waiter.all += 1;
    if (start > waiter.start) waiter.later += 1;
  });
}

async function fill() {
  for (let from = 0; from < JOBS; from += CHUNK) {
    const job = { name: "call", data: 0, opts: { lane: "busy" } };
    const jobs = Array.from({ length: Math.min(CHUNK, JOBS - from) }, () => job);
    await queues[(from / CHUNK) % queues.length].addBulk(jobs);
  }
}

/** Adds one job of the second tenant at a time until the backlog is gone. */
async function probe() {
  const deadline = performance.now() + (PATIENCE * JOBS * 1000) / PER_SECOND;
  for (let added = 0; seen.backlog > 0 || waits.length < added; await sleep(PROBE_PAUSE_MS)) {
    if (performance.now() > deadline) throw new Error(`${seen.backlog} jobs did not get a permit in time`);
    if (waits.length === added && seen.backlog > PER_SECOND) {
      await queues[added++ % queues.length].add("call", 0, { lane: "quiet" });
    }
  }
}

/** The longest script call and the longest script load, in ms. Calls under 1 ms are not logged. */
async function longestCalls() {
  const slow = await admin.slowlog("GET", "100000");
  const longest = (isLoad) =>
    slow.reduce((most, [, , us, [name]]) => (/^script$/i.test(name) === isLoad ? Math.max(most, us) : most), 0) / 1000;
  return [longest(false), longest(true)];
}

const workers = [];
try {
  await fill();
  await admin.config("SET", "slowlog-log-slower-than", "1000", "slowlog-max-len", "100000");
  await admin.slowlog("RESET");
  workers.push(...QUEUES.map((name) => new Worker(name, handler, { connection, concurrency: CONCURRENCY })));
  await probe();
  const [callMs, loadMs] = await longestCalls();
  // The last window's permits are all available at its start, so it counts in full.
  const windows = Math.floor((seen.lastAt - seen.firstAt) / 1000) + 1;
  const used = seen.permits / ((windows - 1) * PER_SECOND + (seen.permits % PER_SECOND || PER_SECOND));
  const spread = (count) => {
    const sorted = waits.map((wait) => wait[count]).toSorted((a, b) => a - b);
    return `${sorted[sorted.length >> 1]} / ${sorted.at(-1)}`;
  };
  const rows = [
    [`Permits that pass a second tenant's job, median / most of ${waits.length}`, spread("later"), "6"],
    ["The same, with requests that were already in flight", spread("all"), ""],
    ["Share of the permitted rate that is used", `${(100 * used).toFixed(1)}%`, "at least 95%"],
    ["Handler starts per job", (seen.starts / seen.permits).toFixed(2), "2.2"],
    ["Longest call on the server", `${callMs.toFixed(1)} ms`, "under 10 ms"],
    ["Longest script load, once per server", `${loadMs.toFixed(1)} ms`, ""],
  ];
  console.log(
    `| ${JOBS.toLocaleString("en-US")} jobs, ${PER_SECOND.toLocaleString("en-US")} permits a second | Measured | Target |`,
  );
  console.log("| --- | ---: | ---: |");
  for (const row of rows) console.log(`| ${row.join(" | ")} |`);
} finally {
  await Promise.all(workers.map((worker) => worker.close()));
  await Promise.all([limiter, ...queues].map((each) => each.close()));
  await admin.quit();
  await server.stop();
}
