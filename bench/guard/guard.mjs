/**
 * `npm run bench -- guard`: reports whether the cost of a job has grown since baseline.json.
 *
 * It compares only figures that vary little between machines: commands, bytes and instructions per job, and CPU ratios
 * between EchoMQ's engines. With `--commands` or `--instructions`, whose figures do not depend on timing, it fails if
 * one has grown.
 */

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { COLUMNS, skipReason } from "../columns.ts";
import { writeFigures } from "../publish/figures.ts";
import { ROWS } from "../rows.mjs";
import { selectRows } from "../runner/options.ts";
import { runRows } from "../runner/run-rows.mjs";
import { compare, countReliably, guardTable, isWithinBaseline } from "./compare.ts";
import { featureCosts } from "./feature-costs.mjs";
import { footprintCosts } from "./footprint-costs.mjs";
import { growthCosts } from "./growth-costs.mjs";
import { HISTORY_ROWS, historyCosts } from "./history-costs.mjs";
import { roundTripCosts } from "./round-trip-costs.mjs";
import { WORKER_ROWS, workerCosts } from "./worker-costs.mjs";
import { WORKFLOW_ROWS, workflowCosts } from "./workflow-costs.mjs";

const BASELINE = new URL("baseline.json", import.meta.url);
const SERVERS = ["lua", "native"];

const TRAFFIC_ROWS = ["add-200", "bulk-1000", "process-10", "process-100"].map((name) => ({
  ...resized(name, 20_000),
  columns: [...SERVERS, "embedded"],
  countsTraffic: true,
}));

function resized(name, jobs) {
  const { work, full } = ROWS.find((row) => row.name === name);
  return { name, work, full: { ...full, jobs }, isDefault: true };
}

export async function guard(options) {
  const baseline = JSON.parse(readFileSync(BASELINE, "utf8"));
  const isCounting = options.commands || options.instructions;
  const measuring = isCounting ? countCosts(options, baseline) : measureTraffic(options);
  const { measured, lacking, hasFailed } = await measuring;
  if (options.save) {
    const round = (_, value) => (typeof value === "number" ? Number(value.toPrecision(4)) : value);
    writeFileSync(BASELINE, `${JSON.stringify({ ...baseline, ...measured }, round, 2)}\n`);
    writeFigures();
  }
  const lines = compare(baseline, measured);
  const isTooCostly = isCounting && !options.save && !isWithinBaseline(lines);
  const text = guardTable(lines, lacking);
  return { report: { lacks: lacking, lines }, text, hasFailed: hasFailed || isTooCostly };
}

async function measureTraffic(options) {
  const { rows, lacking, hasFailed } = await runRows(selectRows(TRAFFIC_ROWS, options), options);
  const measured = Object.fromEntries([...costsOf(rows)].filter(([, value]) => Number.isFinite(value)));
  if (options.row === undefined) Object.assign(measured, await countFeatures(options.column));
  return { measured, lacking, hasFailed };
}

async function countCosts(options, baseline) {
  const countsInstructions = options.instructions === true;
  if (countsInstructions && spawnSync("valgrind", ["--version"]).status !== 0) {
    throw new Error("--instructions needs Valgrind. Install it, or use --commands to count only the commands.");
  }
  const measured = await countReliably(
    baseline,
    () => countOnce(options, countsInstructions),
    (figures) => console.error(`Counting twice more, because of ${figures.join("; ")}`),
  );
  const skipped = serverColumns(options.column).filter((column) => skipReason(column) !== undefined);
  const lacking = skipped.map((column) => `The column ${column.name} was not counted: ${skipReason(column)}.`);
  return { measured, lacking, hasFailed: false };
}

/**
 * Runs no timed rounds, so a busy machine gives the same figures. A row is a feature, `footprint`, `growth`, `network`,
 * `history`, `workers`, `workflows`, or one of the rows that make up the last three.
 */
async function countOnce({ column, row }, countsInstructions) {
  const names = row?.filter((name) => !/^(?:growth$|network$|footprint$|history|workers|workflows)/.test(name));
  const chosen = (rows, group) =>
    Object.keys(rows).filter((name) => row?.some((one) => [name, group].includes(one)) ?? true);
  // The footprint mostly waits, so it runs beside the features.
  const [features, footprint] = await Promise.all([
    names?.length !== 0 && countFeatures(column, { names, countsInstructions }),
    (row?.includes("footprint") ?? true) && footprintCosts(),
  ]);
  return {
    ...features,
    ...footprint,
    ...((row?.includes("growth") ?? true) && (await growthCosts())),
    ...((row?.includes("network") ?? true) && (await roundTripCosts())),
    ...(await workerCosts(chosen(WORKER_ROWS, "workers"), { countsInstructions })),
    // Valgrind would add a minute, so a whole run counts only the calls and commands of the last two parts.
    ...(await workflowCosts(chosen(WORKFLOW_ROWS, "workflows"), {
      countsInstructions: countsInstructions && row !== undefined,
    })),
    ...(await historyCosts(chosen(HISTORY_ROWS, "history"), {
      countsInstructions: countsInstructions && row !== undefined,
    })),
  };
}

function serverColumns(wanted = SERVERS) {
  return COLUMNS.filter(({ name }) => SERVERS.includes(name) && wanted.includes(name));
}

async function countFeatures(wanted, settings = {}) {
  const usable = serverColumns(wanted).filter((column) => skipReason(column) === undefined);
  return Object.assign({}, ...(await Promise.all(usable.map(({ name }) => featureCosts(name, settings)))));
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
}
