/**
 * Latency beside BullMQ and bee-queue, and ordinary traffic beside bee-queue:
 * `npm run bench -- single-jobs [--quick]`.
 *
 * Libraries take turns. A ratio is the peer's cost over EchoMQ's, as the median of paired rounds.
 */

import { parseArgs } from "node:util";
import { startBenchServer } from "../bench-server.mjs";
import { ROWS } from "../rows.mjs";
import { selectRows } from "../runner/options.ts";
import { median, printTable, ratioOf } from "../runner/ratios.mjs";
import { runCell } from "../runner/run-cell.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { roundTrips } from "../work/round-trip.mjs";

const { values } = parseArgs({ options: { quick: { type: "boolean" } } });
const ROUNDS = values.quick ? 1 : 3;
const JOBS = values.quick ? { latency: 20, earlier: 20 } : { latency: 300, earlier: 5000 };
const ORDINARY_ROWS = ROWS.filter(
  ({ name, extraColumns }) => name.startsWith("ordinary-") && extraColumns.includes("bee-queue"),
).map(({ name }) => name);

const COSTS = [({ serverUs }) => serverUs, ({ clientUs }) => clientUs];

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
    rows.push([row.name, ...COSTS.map((cost) => ratioOf(peer, ours, cost))]);
  }
  printTable(
    "bee-queue's cost over EchoMQ's under ordinary traffic, in one round. It runs the single adds that keep no results.",
    ["Row", "bee-queue, server CPU", "bee-queue, client CPU"],
    rows,
  );
}

const server = await startBenchServer();
try {
  await compareLatency(server);
} finally {
  await server.stop();
}
await compareOrdinary();
