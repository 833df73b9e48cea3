/** Workloads on large queues: memory per job, cost by backlog size, server stalls and lane fairness. */

import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { DEFINED_DEFAULTS, definedQueue, ownerOf } from "../defined-job.mjs";
import { signal, startMeter, waitedMs } from "../meter.mjs";
import { BULK, IN_FLIGHT, JOB_NAME, PAYLOAD } from "../rows.mjs";
import { ask, infoOf } from "../wire.ts";
import { commands } from "./commands.mjs";
import { addInFlight, fill } from "./throughput.mjs";

/** Jobs that are added to, and then taken from, a queue of each depth. */
const SAMPLE = 5000;

/** The embedded engine's cost is stable after this many passes. */
const WARM_PASSES = 4;

/** The pause between filling a queue and measuring. */
const RETRY_MS = 1000;

/** Weights of the lanes of `fairness`. */
const WEIGHTS = [1, 2, 4, 8];

/** The slow log's threshold and length. */
const SLOW_US = 20;
const SLOW_ENTRIES = 20_000;

/** Returns bytes per waiting job by payload size, and without a job name where the queue allows that. */
export async function memory(driver, { jobs, sizes, serverPid, server, url }) {
  const figures = {};
  // Excludes one-off costs: scripts, socket buffers and the queue's own keys.
  await fill(driver, BULK);
  const weigh = async (figure, size, name) => {
    const before = await bytesOf({ serverPid, server, url });
    const data = { text: "x".repeat(Math.max(0, size - 11)) };
    await fill(driver, jobs, undefined, () => data, name);
    figures[figure] = ((await bytesOf({ serverPid, server, url })) - before) / jobs;
  };
  const [least, ...others] = sizes;
  await weigh(`${least} B`, least, JOB_NAME);
  if (driver.noName !== undefined) await weigh(`${least} B, no name`, least, driver.noName);
  for (const size of others) await weigh(`${size} B`, size, JOB_NAME);
  return figures;
}

/**
 * Returns bytes per waiting job with retries and removal. A job by name stores those options; a defined one does not.
 */
export async function memoryWithRetries(driver, task) {
  const dataOf = (at) => ({ ...ownerOf(100_000 + at), page: 10 });
  const weigh = async (target, options) => {
    // Excludes one-off costs, as above.
    await fill(target, BULK, () => options, dataOf);
    const before = await bytesOf(task);
    await fill(target, task.jobs, () => options, dataOf);
    return ((await bytesOf(task)) - before) / task.jobs;
  };
  const figures = { "by name": await weigh(driver, DEFINED_DEFAULTS) };
  const { library, connection } = driver;
  if (library === undefined) return figures;
  const definitions = {
    defined: library.defineQueue("plain", { jobs: { [JOB_NAME]: {} } }),
    "defined, with lane, tag and result": definedQueue(library, "owned"),
  };
  for (const [figure, definition] of Object.entries(definitions)) {
    // The server's table of keys doubles as it grows, so the jobs of an earlier figure would raise this one.
    await ask(task.url, "FLUSHALL", "SYNC");
    const queue = new library.Queue(definition, { connection });
    figures[figure] = await weigh({ addMany: (items) => queue.addBulk(items) });
    await queue.close();
  }
  return figures;
}

async function bytesOf({ serverPid, server, url }) {
  if (server === "valkey" || server === "module") return Number((await infoOf(url, "memory")).used_memory);
  if (server === "serve") {
    const resident = readFileSync(`/proc/${serverPid}/status`, "utf8").match(/VmRSS:\s+(\d+)/);
    return Number(resident[1]) * 1024;
  }
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Measures adding, processing and single commands at each backlog size. */
export async function depth(driver, { depths, passes, serverPid, server, url }) {
  const figures = {};
  let waiting = 0;
  // Without warm-up, JIT compilation would make the larger backlogs look cheap.
  for (const depth of [...Array(WARM_PASSES).fill(depths[0]), ...depths]) {
    await fill(driver, depth - waiting);
    // Garbage from filling must not count.
    globalThis.gc?.();
    await pause(RETRY_MS);
    const place = `at ${depth.toLocaleString("en-US")}`;
    if (driver.protocol !== undefined && server !== "serve") {
      for (const [name, us] of Object.entries(await commands(driver, { passes, serverPid, url }))) {
        figures[`${name} ${place}`] = us;
      }
    }
    const readAdd = startMeter(serverPid);
    await addInFlight(() => driver.add(), IN_FLIGHT, SAMPLE);
    const added = readAdd(SAMPLE);
    const all = signal();
    let count = 0;
    const readWork = startMeter(serverPid);
    await driver.work(async () => {
      count += 1;
      if (count === SAMPLE) all.tell(readWork(SAMPLE));
    }, 100);
    const worked = await all.heard;
    await driver.stopWorkers();
    // The worker may have processed more than the sample.
    waiting = depth + SAMPLE - count;
    for (const [name, counted] of [
      ["add", added],
      ["process", worked],
    ]) {
      // The embedded engine runs in this process.
      const us = serverPid === 0 ? counted.clientUs : counted.serverUs;
      if (us !== undefined) figures[`${name} ${place}`] = us;
    }
  }
  return figures;
}

/** Returns the longest time in ms for which each admin call blocks other clients. */
export async function stall(driver, { jobs, server, url }) {
  const watch = server === "none" ? watchLoop : await watchServer(url);
  const figures = {};
  const measure = async (name, call, prepare) => {
    if (call === undefined) return;
    await prepare?.();
    // Garbage from filling must not count.
    globalThis.gc?.();
    const read = await watch();
    await call();
    figures[name] = await read();
  };
  const refill = () => fill(driver, jobs);
  await refill();
  await measure("list", driver.list);
  await measure("drain", driver.drain);
  await measure("clean", driver.cleanWaiting, refill);
  if (driver.workKeepingAll !== undefined) {
    await measure(
      "retention",
      () => trim(driver),
      () => complete(driver, jobs),
    );
  }
  await measure("obliterate", driver.obliterate, refill);
  return figures;
}

/** Completes jobs and keeps all of them. */
async function complete(driver, jobs) {
  await fill(driver, jobs);
  const all = signal();
  let count = 0;
  await driver.workKeepingAll(async () => {
    count += 1;
    if (count === jobs) all.tell();
  });
  await all.heard;
  await driver.stopWorkers();
}

/** Completes more jobs with a retention limit of 1,000, which deletes the older ones. */
async function trim(driver) {
  const all = signal();
  let count = 0;
  await driver.work(
    async () => {
      count += 1;
      if (count === 500) all.tell();
    },
    10,
    { isKept: true },
  );
  await fill(driver, 500);
  await all.heard;
  await driver.stopWorkers();
}

/** Reads stalls from the slow log, which measures elapsed time and so includes machine noise. */
async function watchServer(url) {
  await ask(url, "CONFIG", "SET", "slowlog-log-slower-than", String(SLOW_US));
  await ask(url, "CONFIG", "SET", "slowlog-max-len", String(SLOW_ENTRIES));
  return async () => {
    // Resetting a long log is itself slow enough to be logged.
    await ask(url, "SLOWLOG", "RESET");
    await ask(url, "SLOWLOG", "RESET");
    return async () => {
      // The third item of an entry is its duration.
      const script =
        "local most = 0 for _, entry in ipairs(redis.call('SLOWLOG', 'GET', '-1')) do " +
        "if entry[3] > most then most = entry[3] end end return most";
      return Number(await ask(url, "EVAL", script, "0")) / 1000;
    };
  };
}

/** Measures the longest event-loop turn, excluding time spent waiting for a core. */
async function watchLoop() {
  let most = 0;
  let isOver = false;
  const now = () => performance.now() - waitedMs();
  let startedAt = now();
  let used = process.cpuUsage();
  const check = () => {
    const { user, system } = process.cpuUsage(used);
    most = Math.max(most, Math.min(now() - startedAt, (user + system) / 1000));
    if (isOver) return;
    startedAt = now();
    used = process.cpuUsage();
    setImmediate(check);
  };
  setImmediate(check);
  return async () => {
    await new Promise((resolve) => setTimeout(resolve, 20));
    isOver = true;
    return most;
  };
}

/** Returns the largest deviation of a lane's share from its weight, in percent. */
export async function fairness(driver, { jobs, concurrency }) {
  const sum = WEIGHTS.reduce((all, weight) => all + weight, 0);
  for (const weight of WEIGHTS) await driver.weigh(`lane-${weight}`, weight);
  const lanes = WEIGHTS.length;
  const laneOf = (at) => `lane-${WEIGHTS[at % lanes]}`;
  await fill(
    driver,
    jobs * lanes,
    (at) => ({ lane: laneOf(at) }),
    (at) => ({ ...PAYLOAD, campaign: at }),
  );
  const starts = new Map();
  const all = signal();
  let count = 0;
  await driver.work(async ({ campaign }) => {
    if (count < jobs) starts.set(laneOf(campaign), (starts.get(laneOf(campaign)) ?? 0) + 1);
    count += 1;
    if (count === jobs) all.tell();
  }, concurrency);
  await all.heard;
  const errors = WEIGHTS.map((weight) => Math.abs(((starts.get(`lane-${weight}`) ?? 0) * sum) / (jobs * weight) - 1));
  return { error: Math.max(...errors) * 100 };
}
