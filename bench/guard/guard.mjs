/**
 * `npm run bench -- guard`: reports whether the cost of a job has grown since baseline.json.
 *
 * It compares only figures that vary little between machines: commands, bytes and instructions per job, and CPU ratios
 * between EchoMQ's engines.
 */

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { COLUMNS, skipReason } from "../columns.mjs";
import { ROWS } from "../rows.mjs";
import { selectRows } from "../runner/options.mjs";
import { runRows } from "../runner/run-rows.mjs";
import { compare, guardTable } from "./compare.mjs";
import { featureCosts } from "./feature-costs.mjs";

const BASELINE = new URL("baseline.json", import.meta.url);
const SERVERS = ["lua", "native"];

const TRAFFIC_ROWS = ["add-200", "bulk-1000", "process-10", "process-100"].map((name) => ({
  ...resized(name, 20_000),
  columns: [...SERVERS, "embedded"],
  countsTraffic: true,
}));

/** The difference between a short and a long run excludes the server's startup. */
const [SHORT, LONG] = [2000, 4000].map((jobs) => ({
  ...resized("process-10", jobs),
  name: `instructions-${jobs}`,
  columns: SERVERS,
  countsInstructions: true,
  rounds: 1,
}));

function resized(name, jobs) {
  const { work, full } = ROWS.find((row) => row.name === name);
  return { name, work, full: { ...full, jobs }, isDefault: true };
}

export async function guard(options) {
  const usesValgrind = options.instructions && spawnSync("valgrind", ["--version"]).status === 0;
  const selected = selectRows(TRAFFIC_ROWS, options);
  if (usesValgrind) selected.push(...selectRows([SHORT, LONG], { column: options.column }));
  const { rows, lacking, hasFailed } = await runRows(selected, options);
  if (options.instructions && !usesValgrind) lacking.push("Instructions were not counted: Valgrind is not installed.");
  const measured = Object.fromEntries([...costsOf(rows)].filter(([, value]) => Number.isFinite(value)));
  for (const column of COLUMNS.filter(({ name }) => SERVERS.includes(name) && options.row === undefined)) {
    if (skipReason(column) !== undefined || options.column?.includes(column.name) === false) continue;
    Object.assign(measured, await featureCosts(column.name, { countsInstructions: usesValgrind }));
  }
  const baseline = JSON.parse(readFileSync(BASELINE, "utf8"));
  if (options.save) {
    const round = (_, value) => (typeof value === "number" ? Number(value.toPrecision(4)) : value);
    writeFileSync(BASELINE, `${JSON.stringify({ ...baseline, ...measured }, round, 2)}\n`);
  }
  const lines = compare(baseline, measured);
  return { report: { lacks: lacking, lines }, text: guardTable(lines, lacking), hasFailed };
}

/** Yields each baseline key with its value, which is not a finite number if it was not measured. */
function* costsOf(results) {
  const median = (row, column, figure) =>
    results.find(({ name }) => name === row.name)?.figures.find((one) => one.column === column && one.figure === figure)
      ?.median;
  for (const row of TRAFFIC_ROWS) {
    for (const column of SERVERS) {
      yield [`${row.name} ${column}: commands a job`, median(row, column, "commands")];
      yield [`${row.name} ${column}: bytes to the server a job`, median(row, column, "bytesIn")];
      yield [`${row.name} ${column}: bytes from the server a job`, median(row, column, "bytesOut")];
    }
    const serverUs = median(row, "lua", "serverUs");
    const totalUs = serverUs + median(row, "lua", "clientUs");
    yield [`${row.name}: server time, native over scripts`, median(row, "native", "serverUs") / serverUs];
    yield [`${row.name}: processor time, embedded over scripts`, median(row, "embedded", "clientUs") / totalUs];
  }
  for (const column of SERVERS) {
    const extra = median(LONG, column, "instructions") - median(SHORT, column, "instructions");
    yield [`process-10 ${column}: instructions a job`, extra / (LONG.full.jobs - SHORT.full.jobs)];
  }
}
