/**
 * How the cost of a workflow grows with its size. Each row runs on two workers, and again at ten times the size.
 *
 * Usage: `node bench/suite/growth.mjs [--quick] [--row NAME]`.
 */

import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";
import { startMeter } from "../meter.mjs";
import { table, whole } from "../steps/table.mjs";
import { infoOf } from "../wire.mjs";

const times = (length, make) => Array.from({ length }, (_, at) => make(at));
const page = (queueName) => ({ queueName, name: "page", data: {} });
const calls =
  (queueName) =>
  (size, { step }) =>
    Promise.all(times(size, (at) => step.call(`page-${at}`, page(queueName))));

/** The smaller size of each row, and its workflow. */
const ROWS = {
  turns: [
    30,
    async (size, { step }) => {
      for (let turn = 0; turn < size; turn++) {
        await step.run(`model-${turn}`, () => "x".repeat(20_000));
        await step.sleep(`pause-${turn}`, 30);
      }
    },
  ],
  "children.run": [
    100,
    (size, { children }) => children.run(Object.fromEntries(times(size, (at) => [`page-${at}`, page("flows")]))),
  ],
  calls: [100, calls("flows")],
  "calls across queues": [100, calls("pages")],
  undos: [
    100,
    async (size, { step }) => {
      for (let at = 0; at < size; at++) await step.run(`book-${at}`, () => at, { undo() {} });
      await step.rollback("all");
    },
  ],
  "race branches": [
    100,
    (size, { step }) =>
      step.race(
        "race",
        Object.fromEntries(times(size, (at) => [at, () => step.sleep(`sleep-${at}`, 500 + at * 1000)])),
      ),
  ],
};

const { values } = parseArgs({ options: { quick: { type: "boolean" }, row: { type: "string", multiple: true } } });
const names = values.row ?? Object.keys(ROWS);
const unknown = names.find((name) => !Object.hasOwn(ROWS, name));
if (unknown !== undefined) throw new Error(`--row must be one of ${Object.keys(ROWS).join(", ")}, not ${unknown}.`);

const server = await startBenchServer();
const options = { connection: server.url, concurrency: 25 };
const handlers = {
  page: () => pause(200 + Math.random() * 400, "x".repeat(1000)),
  async flow({ data, token }, context) {
    await context.step.version(1);
    await ROWS[data.row][1](data.size, context);
    return token;
  },
};
const queue = new Queue("flows", { connection: server.url });
const workers = ["flows", "flows", "pages", "pages"].map((name) => new Worker(name, handlers, options));

async function traffic() {
  const stats = await infoOf(server.url, "stats");
  return Number(stats.total_net_input_bytes) + Number(stats.total_net_output_bytes);
}

async function measure(row, size) {
  const before = await traffic();
  const read = startMeter(server.pid);
  const runs = await queue.addAndWait("flow", { row, size }, { timeout: "5m" });
  const { clientUs, serverUs } = read(1);
  return [row, ...[size, runs, ((await traffic()) - before) / 1000, serverUs / 1000, clientUs / 1000].map(whole)];
}

try {
  const rows = [];
  for (const row of names) {
    const size = ROWS[row][0] / (values.quick ? 10 : 1);
    // Loads the scripts.
    await measure(row, 3);
    rows.push(await measure(row, size), await measure(row, 10 * size));
  }
  console.log(table(["Workflow", "Size", "Runs", "Traffic, kB", "Server CPU, ms", "Client CPU, ms"], rows));
  console.log("\nA turn stores 20 kB and sleeps. A child takes 200 to 600 ms and returns 1 kB, and 50 run at once.");
} finally {
  await Promise.all([queue, ...workers].map((client) => client.close()));
  await server.stop();
}
