/**
 * Each feature's cost beside BullMQ: `npm run bench -- features [--quick] [--row NAME]...`.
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
import { printTable, ratioOf } from "../runner/ratios.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { featureCost } from "../work/feature-cost.mjs";

const { values } = parseArgs({ options: { quick: { type: "boolean" }, row: { type: "string", multiple: true } } });
const ROUNDS = values.quick ? 1 : 3;
const JOBS = values.quick ? { single: 20, backlog: 100 } : { single: 500, backlog: 1500 };

const known = Object.keys(FEATURES);
const selected = values.row ?? known;
const unknown = selected.find((name) => !known.includes(name));
if (unknown !== undefined) throw new Error(`--row must be one of ${known.join(", ")}, not ${unknown}.`);

const COSTS = [({ perSecond }) => 1 / perSecond, ({ serverUs }) => serverUs, ({ clientUs }) => clientUs];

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

const hasModule = skipReason(COLUMNS.find(({ name }) => name === "native")) === undefined;
const server = await startBenchServer();
const moduleServer = hasModule ? await startBenchServer(["--loadmodule", MODULE_PATH]) : undefined;
try {
  await compareFeatures(selected, server, moduleServer);
} finally {
  await Promise.all([server.stop(), moduleServer?.stop()]);
}
