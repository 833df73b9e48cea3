/**
 * Many tenants on one queue: costs beside 1,000 and 1,000,000 lanes, a quiet tenant's wait, and GroupMQ.
 *
 * Usage: node bench/suite/tenants.mjs [LANES]. The default of a million needs about 2 GB of memory.
 */

import { setTimeout as sleep } from "node:timers/promises";
import Valkey from "iovalkey";
import { connect, Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";
import * as echomq from "../driver/echomq.mjs";
import * as groupmq from "../driver/groupmq.mjs";
import { signal } from "../meter.mjs";
import { ordinary } from "../work/ordinary.mjs";

const FEW = 1000;
const MANY = Number(process.argv[2] ?? 1_000_000);
if (!Number.isInteger(MANY) || MANY <= FEW) throw new Error(`LANES must be a whole number above ${FEW}`);

/** Each operation is measured in this many rounds of this many calls. */
const ROUNDS = 5;
const CALLS = 100;

const server = await startBenchServer();
const connection = server.url;
const admin = new Valkey(Number(new URL(connection).port), "127.0.0.1");
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const format = (number) => number.toLocaleString("en-US", { maximumFractionDigits: number < 100 ? 1 : 0 });

/** Adds `count` jobs and returns their IDs. */
async function fill(queue, count, optionsOf) {
  const ids = [];
  for (let from = 0; from < count; from += 5000) {
    const item = (_, at) => ({ name: "job", data: 0, opts: optionsOf(from + at) });
    for (const { id } of await queue.addBulk(Array.from({ length: Math.min(5000, count - from) }, item))) ids.push(id);
  }
  return ids;
}

/** Returns the µs that the server spends in scripts for each item. */
async function scriptUs(items, call) {
  await admin.config("RESETSTAT");
  for (const item of items) await call(item);
  const times = (await admin.info("commandstats")).matchAll(/^cmdstat_evalsha\w*:calls=\d+,usec=(\d+)/gm);
  return [...times].reduce((sum, [, us]) => sum + Number(us), 0) / items.length;
}

/** Measures each operation once, on lanes all over the ring, and leaves every lane with one job in `ids`. */
async function measureRound(queue, ids, round) {
  const { jobs, name } = queue;
  const lanes = Array.from({ length: CALLS }, (_, at) => Math.floor((at * ids.length) / CALLS) + round);
  const add = async (at, options) => {
    ids[at] = (await queue.add("job", 0, { lane: `t${at}`, ...options })).id;
  };
  const costs = {};
  costs["remove a lane's last job"] = await scriptUs(lanes, (at) => jobs.removeJob(name, ids[at]));
  costs["add to an empty lane"] = await scriptUs(lanes, add);
  costs["pause and resume a lane"] = await scriptUs(lanes, async (at) => {
    await queue.lane(`t${at}`).pause();
    await queue.lane(`t${at}`).resume();
  });
  const claimed = [];
  costs["claim and complete"] = await scriptUs(lanes, async () => {
    const request = { worker: "w", leaseMs: 60_000 };
    const [job] = (await jobs.turn(name, { ...request, want: 1 })).jobs;
    await jobs.turn(name, { ...request, want: 0, settlements: [{ op: "c", id: job.id, token: job.token }] });
    claimed.push(Number(job.lane.slice(1)));
  });
  for (const at of claimed) await add(at);
  for (const at of lanes) {
    await jobs.removeJob(name, ids[at]);
    await add(at, { expireIn: 1 });
  }
  await sleep(5);
  const base = `emq:{${name}}:`;
  const keys = [`${base}active`, `${base}pending`, `${base}dead`, base];
  costs["sweep 100 expired jobs"] = await scriptUs([0], () => engine.act("SWEEP", keys, ["3", "100", "0", "0", "0"]));
  for (const at of lanes) await add(at);
  return costs;
}

async function measure(queue, ids) {
  const rounds = [];
  for (let round = 0; round < ROUNDS; round++) rounds.push(await measureRound(queue, ids, round));
  return Object.fromEntries(Object.keys(rounds[0]).map((name) => [name, median(rounds.map((costs) => costs[name]))]));
}

/** Returns the costs before and after the first count, which builds the index of a large queue. */
async function costsBeside(lanes) {
  await server.flush();
  const queue = new Queue("tenants", { connection });
  await queue.setLimits({ lanes: { concurrency: 2 } });
  const ids = await fill(queue, lanes, (at) => ({ lane: `t${at}` }));
  await admin.config("SET", "slowlog-log-slower-than", "500", "slowlog-max-len", "100000");
  const before = await measure(queue, ids);
  const firstCountUs = await scriptUs([0], () => queue.getJobCounts());
  const after = await measure(queue, ids);
  after["count the jobs"] = await scriptUs(Array(20).fill(0), () => queue.getJobCounts());
  const longestUs = (await admin.slowlog("GET", "100000")).reduce((most, entry) => Math.max(most, entry[2]), 0);
  await queue.close();
  return { before, after, firstCountMs: firstCountUs / 1000, longestMs: longestUs / 1000 };
}

/** Returns the ms from the add to the start of a quiet tenant's job, beside the jobs of a noisy one. */
async function quietWaits() {
  await server.flush();
  const queue = new Queue("tenants", { connection });
  await fill(queue, MANY, () => ({ lane: "noisy" }));
  let started = signal();
  const handler = (job) => (job.lane === "quiet" ? started.tell() : sleep(5));
  const worker = new Worker("tenants", handler, { connection, concurrency: 4 });
  await worker.waitUntilReady();
  const waits = [];
  for (let round = 0; round < 30; round++) {
    started = signal();
    const addedAt = performance.now();
    await queue.add("job", 0, { lane: "quiet" });
    await started.heard;
    waits.push(performance.now() - addedAt);
  }
  await worker.close();
  await queue.close();
  return waits;
}

/** Returns the median server CPU per job of each library for a backlog in ordered lanes. They take turns. */
async function orderedCosts(lanes) {
  const costs = { echomq: [], groupmq: [] };
  for (let round = 0; round < 3; round++) {
    for (const [name, library] of Object.entries({ echomq, groupmq })) {
      await server.flush();
      const driver = await library.open(connection);
      const task = { jobs: Math.min(2000, MANY / 5), lanes, isBacklog: true, serverPid: server.pid };
      costs[name].push((await ordinary(driver, task)).serverUs);
      await driver.close();
    }
  }
  return [median(costs.echomq), median(costs.groupmq)];
}

const lease = connect(connection);
const { engine } = lease;
try {
  // Loads the scripts and warms the server up, so that the small queue is not measured cold.
  await costsBeside(FEW);
  const [few, many] = [await costsBeside(FEW), await costsBeside(MANY)];
  console.log(`Server µs per operation with Lua, under a default lane limit. Medians of ${ROUNDS} rounds.\n`);
  console.log(`| Operation | ${format(FEW)} lanes | ${format(MANY)} lanes | The same, once counted | Highest ratio |`);
  console.log("| --- | ---: | ---: | ---: | ---: |");
  for (const [name, us] of Object.entries(few.after)) {
    const large = [many.before[name], many.after[name]];
    const ratio = Math.max(...large.map((value) => value ?? 0)) / us;
    console.log(
      `| ${name} | ${[us, ...large].map((value) => (value ? format(value) : "")).join(" | ")} | ${ratio.toFixed(2)} |`,
    );
  }
  console.log(`| longest of these calls, ms | ${format(few.longestMs)} | | ${format(many.longestMs)} | |\n`);
  console.log(`The first count builds an index in short calls, which took ${format(many.firstCountMs)} ms in all.\n`);
  const waits = await quietWaits();
  console.log(
    `Beside ${format(MANY)} jobs of 5 ms in one lane, another lane's job started ${format(median(waits))} ms after its add`,
  );
  console.log(`(median of ${waits.length}; at most ${format(Math.max(...waits))} ms).\n`);
  const [ours, theirs] = await orderedCosts(1000);
  console.log(
    `Server CPU per job in 1,000 lanes ordered by default: ${format(ours)} µs. GroupMQ: ${format(theirs)} µs.`,
  );
} finally {
  await lease.release();
  admin.disconnect();
  await server.stop();
}
