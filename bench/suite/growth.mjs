/**
 * How the cost of a workflow grows with its size. Each row runs on two workers, and again at ten times the size.
 *
 * Usage: `node bench/suite/growth.mjs [--quick] [--row NAME]`.
 */

import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Limiter, Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";
import { percentile, startMeter } from "../meter.mjs";
import { startWorkflows, storing, WORKFLOWS } from "../steps/growing-workflows.mjs";
import { table, whole } from "../steps/table.mjs";
import { Exchange, infoOf } from "../wire.ts";

const REPLAYS = 15;
const HEADINGS = ["Work", "Size", "Runs", "Traffic, kB", "Server CPU, ms", "Client CPU, ms", "Longest call, ms"];

const { values } = parseArgs({ options: { quick: { type: "boolean" }, row: { type: "string", multiple: true } } });
const names = values.row ?? Object.keys(WORKFLOWS);
const unknown = names.find((name) => !Object.hasOwn(WORKFLOWS, name));
if (unknown !== undefined)
  throw new Error(`--row must be one of ${Object.keys(WORKFLOWS).join("; ")}, not ${unknown}.`);
const scale = values.quick ? 0.1 : 1;

const server = await startBenchServer(["--slowlog-log-slower-than", "1000", "--slowlog-max-len", "10000"]);
const exchange = await Exchange.open(server.url);
const queue = new Queue("flows", { connection: server.url });
const workers = [];
const limiters = [];
const run = startWorkflows({ queue, pause, startWorker, createLimiter });

function startWorker(name, handlers, options) {
  workers.push(new Worker(name, handlers, { ...options, connection: server.url }));
  return workers.at(-1);
}

function createLimiter(name, limits) {
  limiters.push(new Limiter(name, { ...limits, connection: server.url }));
  return limiters.at(-1);
}

async function traffic() {
  const stats = await infoOf(server.url, "stats");
  return Number(stats.total_net_input_bytes) + Number(stats.total_net_output_bytes);
}

/** `work` resolves to the number of the workflow's runs. */
async function measure(name, size, work) {
  await exchange.ask("SLOWLOG", "RESET");
  const before = await traffic();
  const read = startMeter(server.pid);
  const runs = await work();
  const { clientUs, serverUs } = read(1);
  const figures = [size, runs, ((await traffic()) - before) / 1000, serverUs / 1000, clientUs / 1000];
  const longestUs = Math.max(0, ...(await exchange.ask("SLOWLOG", "GET", "-1")).map(([, , us]) => us));
  return [name, ...figures.map(whole), longestUs === 0 ? "under 1" : (longestUs / 1000).toFixed(1)];
}

async function measureReads(size) {
  const rows = [];
  const inspect = async (id) => {
    for (const [method, ...args] of [["searchJobs"], ["explain", id], ["getSteps", id]]) {
      const read = () => queue[method](...args).then(() => 0);
      await read();
      rows.push(await measure(`${method}, results of 20 kB`, size, read));
    }
  };
  await run(storing(queue, inspect), size);
  return rows;
}

/** The median CPU time of a resumption, from the end of one replay to that of the next, for each stored step. */
async function replayedStepUs(size, bytes) {
  const samples = [];
  let read;
  const workflow = async (_size, { step }) => {
    for (let at = 0; at < size; at++) await step.run(`step-${at}`, () => "x".repeat(bytes));
    if (read !== undefined) samples.push(read(size).clientUs);
    read = startMeter(0);
    for (let at = 0; at < REPLAYS; at++) await step.sleep(`pause-${at}`, 20);
  };
  await run({ run: workflow }, size);
  return whole(percentile(samples, 0.5));
}

try {
  const rows = [];
  for (const name of names) {
    const workflow = WORKFLOWS[name];
    // Loads the scripts.
    await run(workflow, 3);
    for (const size of [1, 10].map((times) => Math.round(workflow.size * times * scale)))
      rows.push(await measure(name, size, () => run(workflow, size)));
  }
  if (values.row === undefined) rows.push(...(await measureReads(750 * scale)));
  console.log(table(HEADINGS, rows));
  console.log("\nA turn stores 20 kB and sleeps. A child takes 200 to 600 ms and returns 1 kB, and 50 run at once.");
  console.log("Messages have 1 kB and a key, and all arrive before the job starts.");
  console.log("The longest call is from SLOWLOG, which includes any time that the server waited for a core.");
  if (values.row === undefined) {
    const [small, large] = [await replayedStepUs(1000 * scale, 100), await replayedStepUs(500 * scale, 20_000)];
    console.log(`\nWorker CPU per replayed step: ${small} µs with a result of 100 bytes, and ${large} µs with 20 kB.`);
  }
} finally {
  await Promise.all([queue, ...workers, ...limiters].map((client) => client.close()));
  exchange.close();
  await server.stop();
}
