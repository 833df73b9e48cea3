/**
 * One tenant's backlog in three queues that share a limiter of 1,000 permits a second, and a second tenant's wait.
 *
 * Usage: node bench/suite/limiter.mjs [JOBS [PER_SECOND]]. The default of 100,000 jobs takes 100 seconds.
 */

import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import Valkey from "iovalkey";
import { connect, Limiter, Queue, Worker } from "../../dist/index.js";
import { pin, startBenchServer } from "../bench-server.mjs";

const JOBS = Number(process.argv[2] ?? 100_000);
const PER_SECOND = Number(process.argv[3] ?? 1000);
if (!Number.isInteger(JOBS) || !(JOBS >= 3 * PER_SECOND)) throw new Error("JOBS must be at least 3 times PER_SECOND");

const QUEUES = ["first", "second", "third"];
const CONCURRENCY = 50;
const CHUNK = 100;

/** The pause between the second tenant's jobs. It moves them through every part of the limiter's window. */
const PROBE_PAUSE_MS = 137;

/** How often the slow log and the server's wait for a core are read. */
const SAMPLE_MS = 20;

/** The benchmark fails if it takes this many times as long as the rate allows. */
const PATIENCE = 3;

const METHOD = `\
One tenant's backlog is spread over three queues, and a second tenant adds one job at a time. Permits are counted in the
order in which the server grants them. Call times are elapsed times from the slow log, so the server has its own core.
`;

const server = await startBenchServer();
// The slow log measures elapsed time, so this process must not take the server's core in the middle of a call.
if (availableParallelism() > 1) {
  pin(server.pid, "0");
  pin(process.pid, "1");
}
const lease = connect(server.url);
const connection = lease.engine;
const admin = new Valkey(Number(new URL(server.url).port), "127.0.0.1");
const limiter = new Limiter("api", { rate: { max: PER_SECOND, duration: "1s" }, connection });
const queues = QUEUES.map((name) => new Queue(name, { connection }));
const seen = { starts: 0, permits: 0, backlog: JOBS, firstAt: 0, lastAt: 0 };

/** For each job of the second tenant, the permits that others got between its first request and its permit. */
const passes = [];
let firstAsk;
let granted = 0;
let refusedJobs = 0;

// All requests share one connection, so their replies come in the order in which the server has decided them.
const act = connection.act.bind(connection);
connection.act = (command, keys, args, ...rest) => {
  const reply = act(command, keys, args, ...rest);
  if (command === "PTAKE") reply.then(([outcome]) => noteReply(args[2], outcome === "granted"), console.error);
  return reply;
};

function noteReply(lane, isGranted) {
  if (lane === "quiet") {
    if (firstAsk === undefined && !isGranted) refusedJobs += 1;
    firstAsk ??= granted;
    if (isGranted) {
      passes.push(granted - firstAsk);
      firstAsk = undefined;
    }
  }
  if (isGranted) granted += 1;
}

function handler({ lane }, context) {
  seen.starts += 1;
  return limiter.run(context, () => {
    seen.lastAt = performance.now();
    if (seen.permits++ === 0) seen.firstAt = seen.lastAt;
    if (lane === "busy") seen.backlog -= 1;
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
  for (let added = 0; seen.backlog > 0 || passes.length < added; await sleep(PROBE_PAUSE_MS)) {
    if (performance.now() > deadline) throw new Error(`${seen.backlog} jobs did not get a permit in time`);
    if (passes.length === added && seen.backlog > PER_SECOND) {
      await queues[added++ % queues.length].add("call", 0, { lane: "quiet" });
    }
  }
}

/** Maps the SHA-1 of each script to its command. */
function commandsBySha() {
  const folder = new URL("../../lua/", import.meta.url);
  const files = readdirSync(folder, { recursive: true }).filter((file) => file.endsWith(".lua"));
  const shaOf = (file) =>
    createHash("sha1")
      .update(readFileSync(new URL(file, folder)))
      .digest("hex");
  return new Map(files.map((file) => [shaOf(file), basename(file, ".lua").toUpperCase()]));
}

/** The ms for which the server has been ready to run but had no core. Only Linux reports it. */
function coreWaitMs() {
  const file = `/proc/${server.pid}/schedstat`;
  return existsSync(file) ? Number(readFileSync(file, "latin1").split(" ")[1]) / 1e6 : Number.NaN;
}

/** Returns the calls of 1 ms or more, longest first, each with the server's wait for a core in the same sample. */
async function watchSlowCalls(isOver) {
  const commands = commandsBySha();
  const calls = [];
  for (let before = coreWaitMs(); !isOver(); await sleep(SAMPLE_MS)) {
    const sent = coreWaitMs();
    const [[, entries]] = await admin.multi().slowlog("GET", "-1").slowlog("RESET").exec();
    const waitMs = coreWaitMs() - before;
    before = sent;
    for (const [, , us, [name, sha]] of entries) {
      calls.push({ command: commands.get(sha) ?? name.toUpperCase(), ms: us / 1000, waitMs });
    }
  }
  return calls.toSorted((a, b) => b.ms - a.ms);
}

function callText(call) {
  if (call === undefined) return "under 1 ms";
  const wait = Number.isNaN(call.waitMs)
    ? ""
    : `, with up to ${Math.min(call.ms, call.waitMs).toFixed(1)} ms off its core`;
  return `${call.ms.toFixed(1)} ms (\`${call.command}\`${wait})`;
}

const workers = [];
try {
  await fill();
  await admin.config("SET", "slowlog-log-slower-than", "1000", "slowlog-max-len", "100000");
  await admin.slowlog("RESET");
  workers.push(...QUEUES.map((name) => new Worker(name, handler, { connection, concurrency: CONCURRENCY })));
  let isOver = false;
  const probing = probe().finally(() => {
    isOver = true;
  });
  const [calls] = await Promise.all([watchSlowCalls(() => isOver), probing]);
  // The last window's permits are all available at its start, so it counts in full.
  const windows = Math.floor((seen.lastAt - seen.firstAt) / 1000) + 1;
  const used = seen.permits / ((windows - 1) * PER_SECOND + (seen.permits % PER_SECOND || PER_SECOND));
  const rows = [
    ["Jobs of a second tenant: all / refused at first", `${passes.length} / ${refusedJobs}`, ""],
    ["Most permits from such a job's first request up to its own", String(Math.max(...passes) + 1), "6"],
    ["Share of the permitted rate that is used", `${(100 * used).toFixed(1)}%`, "at least 95%"],
    ["Handler starts per job", (seen.starts / seen.permits).toFixed(2), "2.2"],
    ["Longest call on the server", callText(calls.find(({ command }) => command !== "SCRIPT")), "under 10 ms"],
    ["Longest script load, once per server", callText(calls.find(({ command }) => command === "SCRIPT")), ""],
  ];
  console.log(METHOD);
  console.log(
    `| ${JOBS.toLocaleString("en-US")} jobs, ${PER_SECOND.toLocaleString("en-US")} permits a second | Measured | Target |`,
  );
  console.log("| --- | ---: | ---: |");
  for (const row of rows) console.log(`| ${row.join(" | ")} |`);
} finally {
  await Promise.all(workers.map((worker) => worker.close()));
  await Promise.all([limiter, ...queues].map((each) => each.close()));
  await lease.release();
  await admin.quit();
  await server.stop();
}
