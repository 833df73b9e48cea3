/**
 * The CPU time and latency of single jobs beside an earlier release and a peer:
 * `npm run bench -- release [--release VERSION] [--quick]`.
 */

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { buildRelease, COMMITS } from "../../tools/release/build-release.ts";
import { startBenchServer } from "../bench-server.mjs";
import { conditionsOf, shown, spread } from "../report.ts";
import { ROWS } from "../rows.mjs";
import { selectRows } from "../runner/options.ts";
import { runCell } from "../runner/run-cell.mjs";
import { describeRun } from "../runner/run-rows.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { table } from "../steps/table.mjs";
import { roundTrips } from "../work/round-trip.mjs";

const known = Object.keys(COMMITS);
const { release, quick } = parseArgs({
  options: { release: { type: "string", default: known.at(-1) }, quick: { type: "boolean" } },
}).values;
if (!known.includes(release)) throw new Error(`--release must be one of ${known.join(", ")}, not ${release}.`);

const ROUNDS = quick ? 1 : 7;
const LATENCY_JOBS = quick ? 20 : 300;

async function addToStart(columns) {
  const server = await startBenchServer();
  try {
    const contenders = columns.map(({ driver, settings }) => ({ library: driver, entry: settings?.entry }));
    const counts = { jobs: LATENCY_JOBS, earlierJobs: 0, rounds: ROUNDS };
    const medians = await roundTrips(contenders, server.url, "add to start", counts);
    return medians.map((rounds) => rounds.map((startUs) => ({ startUs })));
  } finally {
    await server.stop();
  }
}

function rangeOf(values, format) {
  const { median, min, max } = spread(values);
  return `${format(median)} (${format(min)} to ${format(max)})`;
}

function cellsOf([released, current, peer], figure) {
  const ours = current.map((round) => round[figure]);
  const ratios = [released, peer].map((rounds) => rounds.map((round, at) => round[figure] / ours[at]));
  return [rangeOf(ours, shown), ...ratios.map((values) => rangeOf(values, (value) => value.toFixed(2)))];
}

const entry = pathToFileURL(join(await buildRelease(release), "dist/index.js")).href;
const machine = describeRun({ rounds: ROUNDS, quick });
const [row] = selectRows(ROWS, { row: ["ordinary-single"], column: ["lua", "bullmq", "bee-queue"], quick });
const [current, bullmq, beeQueue] = row.columns;
const released = { ...current, settings: { ...current.settings, entry } };

// This build runs in the middle, so that each ratio is from two consecutive runs.
const costs = await takeTurns([released, current, bullmq], (column) => runCell(row, column), ROUNDS);
const latencies = await addToStart([released, current, beeQueue]);
const rows = [
  ["Client CPU", ...cellsOf(costs, "clientUs"), bullmq.title],
  ["Server CPU", ...cellsOf(costs, "serverUs"), bullmq.title],
  ["Add to start, median", ...cellsOf(latencies, "startUs"), beeQueue.title],
];
console.log(`${conditionsOf(machine).join("\n")}
CPU times are for the row \`${row.name}\` with Lua. A ratio is the other's cost over this build's in the same round,
so above 1 means that this build is ahead. Ranges run from the lowest round to the highest.
For latency, the three alternate every 20 jobs from one producer process, and each round has new workers.

${table(["Per job", "This build, µs", `${release}, ratio`, "Peer, ratio", "Peer"], rows)}`);
