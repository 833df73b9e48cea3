/**
 * Each feature's cost beside BullMQ, latency beside BullMQ and bee-queue, and ordinary traffic beside bee-queue:
 * `npm run bench -- features [--quick] [--row NAME]...`. A row is a feature, `latency` or `ordinary`.
 *
 * Libraries take turns. A ratio is the peer's cost over EchoMQ's, as the median of paired rounds.
 */

import { parseArgs } from "node:util";
import * as bullmq from "bullmq";
import * as echomq from "../../dist/index.js";
import { MODULE_PATH } from "../../tools/rust/module-path.mjs";
import { startBenchServer } from "../bench-server.mjs";
import { COLUMNS, skipReason } from "../columns.mjs";
import { FEATURES } from "../features.mjs";
import { percentile } from "../meter.mjs";
import { ROWS } from "../rows.mjs";
import { selectRows } from "../runner/options.mjs";
import { runCell } from "../runner/run-cell.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { featureCost } from "../work/feature-cost.mjs";
import { roundTrips } from "../work/round-trip.mjs";

const { values } = parseArgs({ options: { quick: { type: "boolean" }, row: { type: "string", multiple: true } } });
const ROUNDS = values.quick ? 1 : 3;
const JOBS = values.quick
  ? { single: 20, backlog: 100, latency: 20, earlier: 20 }
  : { single: 500, backlog: 1500, latency: 300, earlier: 5000 };
const ORDINARY_ROWS = ROWS.filter(
  ({ name, extraColumns }) => name.startsWith("ordinary-") && extraColumns.includes("bee-queue"),
).map(({ name }) => name);

const known = [...Object.keys(FEATURES), "latency", "ordinary"];
const selected = values.row ?? known;
const unknown = selected.find((name) => !known.includes(name));
if (unknown !== undefined) throw new Error(`--row must be one of ${known.join(", ")}, not ${unknown}.`);

const median = (numbers) => percentile(numbers, 0.5);
const ratioOf = (peer, ours, cost) => median(peer.map((figures, at) => cost(figures) / cost(ours[at])));
const COSTS = [({ perSecond }) => 1 / perSecond, ({ serverUs }) => serverUs, ({ clientUs }) => clientUs];

function printTable(title, header, rows) {
  const cell = (value) => (typeof value === "number" ? value.toFixed(value < 100 ? 2 : 0) : value);
  const lines = [header, header.map(() => "---"), ...rows].map((row) => `| ${row.map(cell).join(" | ")} |`);
  console.log(`${title}\n\n${lines.join("\n")}\n`);
}

async function compareFeatures(names, server, moduleServer) {
  const { hostname, port } = new URL(server.url);
  const ours = ({ url, pid }, native) => ({ library: echomq, connection: { url, native }, serverPid: pid });
  const contenders = [
    { library: bullmq, connection: { host: hostname, port: Number(port) }, serverPid: server.pid, isBullmq: true },
    ours(server, "off"),
    ...(moduleServer === undefined ? [] : [ours(moduleServer, "require")]),
  ];
  // These keep EchoMQ's shared sockets open between runs.
  const keepers = contenders.slice(1).map(({ connection }) => new echomq.Queue("keeper", { connection }));
  await Promise.all(keepers.map((queue) => queue.waitUntilReady()));
  const warmUp = (feature, mode, jobs) => takeTurns(contenders, (each) => featureCost(each, feature, mode, jobs), 1);
  await warmUp(FEATURES.plain, "single", 2 * JOBS.single);
  const rows = [];
  for (const name of names) {
    await warmUp(FEATURES[name], "backlog", JOBS.backlog / 5);
    for (const mode of ["single", "backlog"]) {
      // An idle server can take 100 ms to end the wait for a retry.
      const jobs = FEATURES[name].failsOnce && mode === "single" ? JOBS.single / 5 : JOBS[mode];
      const run = (each) => featureCost(each, FEATURES[name], mode, jobs);
      const [peer, lua, native] = await takeTurns(contenders, run, ROUNDS);
      const withModule = native === undefined ? "" : ratioOf(peer, native, COSTS[1]);
      rows.push([name, mode, ...COSTS.map((cost) => ratioOf(peer, lua, cost)), withModule]);
    }
  }
  await Promise.all(keepers.map((queue) => queue.close()));
  printTable(
    "BullMQ's cost over EchoMQ's. A backlog runs at concurrency 10. BullMQ runs plain jobs for lanes, expiry and FIFO.",
    ["Feature", "Jobs", "Throughput", "Server CPU", "Client CPU", "Server CPU, module"],
    rows,
  );
}

async function compareLatency({ url }) {
  const contenders = ["echomq", "bullmq", "bee-queue"].map((library) => ({ library }));
  const rows = [];
  for (const earlierJobs of [0, JOBS.earlier]) {
    for (const measure of ["add to start", "addAndWait"]) {
      const counts = { jobs: JOBS.latency, earlierJobs, rounds: ROUNDS };
      const [ours, ...peers] = await roundTrips(contenders, url, measure, counts);
      const title = earlierJobs === 0 ? measure : `${measure}, after ${earlierJobs.toLocaleString("en")} jobs`;
      rows.push([title, median(ours), ...peers.map((peer) => ratioOf(peer, ours, (us) => us))]);
    }
  }
  printTable(
    "Median latency with the worker in another process, which is new for each row.",
    ["", "EchoMQ, µs", "BullMQ, ratio", "bee-queue, ratio"],
    rows,
  );
}

async function compareOrdinary() {
  const rows = [];
  const column = ["lua", "bee-queue"];
  for (const row of selectRows(ROWS, { row: ORDINARY_ROWS, column, quick: values.quick })) {
    const [ours, peer] = await takeTurns(row.columns, (each) => runCell(row, each), 1);
    rows.push([row.name, ...COSTS.slice(1).map((cost) => ratioOf(peer, ours, cost))]);
  }
  printTable(
    "bee-queue's cost over EchoMQ's under ordinary traffic, in one round. It runs the single adds that keep no results.",
    ["Row", "bee-queue, server CPU", "bee-queue, client CPU"],
    rows,
  );
}

const features = selected.filter((name) => name in FEATURES);
const hasModule = features.length > 0 && skipReason(COLUMNS.find(({ name }) => name === "native")) === undefined;
const server = await startBenchServer();
const moduleServer = hasModule ? await startBenchServer(["--loadmodule", MODULE_PATH]) : undefined;
try {
  if (features.length > 0) await compareFeatures(features, server, moduleServer);
  if (selected.includes("latency")) await compareLatency(server);
} finally {
  await Promise.all([server.stop(), moduleServer?.stop()]);
}
if (selected.includes("ordinary")) await compareOrdinary();
