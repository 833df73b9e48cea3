/** The figures of the benchmark page: every row, the cost gate's footprint and every suite. */

import { readFileSync } from "node:fs";
import { END_OF_PAGE } from "../calls/tables.ts";
import { COLUMNS } from "../columns.ts";
import { conditionsOf, shown } from "../report.ts";
import { ROWS } from "../rows.mjs";
import { table } from "../steps/table.mjs";
import { groupBy, hasRow, readRow, readSuites } from "./results.mjs";

/** The title of each published count, with the keys of the baseline that add up to it. */
const FOOTPRINT = {
  "Round trips before a process's first add resolves": ["first add: round trips"],
  "An idle worker's commands a minute": ["idle worker: commands a minute"],
  "The same, with a scheduler": ["idle worker, scheduler: commands a minute"],
  "The same, with a delayed job": ["idle worker, delayed job: commands a minute"],
  "The same, with both": ["idle worker, delayed job and scheduler: commands a minute"],
  "Commands to add and process a job of a backlog in 100 lanes": laneKeys("100-lanes"),
  "The same, in ordered lanes": laneKeys("100-ordered-lanes"),
  "The same, with a default concurrency and rate": laneKeys("100-limited-lanes"),
  "Calls for an order with a lane, four steps and a wait, ten at once": ["workflows-order: calls a job"],
  "Commands for that order": ["workflows-order: commands a job"],
  "Calls for an agent of 50 steps": ["workflows-agent: calls a job"],
  "Commands for that agent": ["workflows-agent: commands a job"],
};

const MEMORY_ROWS = ["memory", "memory-retries"];

function laneKeys(row) {
  return ["add", "backlog"].map((phase) => `${row} ${phase} lua: commands a job`);
}

/** How many times better Lua is than BullMQ, from its worst round against BullMQ's best to the reverse. */
function leadOf({ figure, cells: { lua, bullmq } }) {
  if (lua === undefined || bullmq === undefined) return "";
  const [over, under] = figure === "perSecond" ? [lua, bullmq] : [bullmq, lua];
  return [...new Set([over.min / under.max, over.max / under.min].map((ratio) => ratio.toFixed(1)))].join(" to ");
}

/** A row that measures throughput shows only that. */
function shownLines({ lines }) {
  const throughput = lines.filter(({ figure }) => figure === "perSecond");
  return throughput.length > 0 ? throughput : lines;
}

function tableOf(results) {
  const columns = COLUMNS.filter(({ name }) =>
    results.some(({ figures }) => figures.some(({ column }) => column === name)),
  );
  const rows = results.flatMap((result) =>
    shownLines(result).map((line, at) => [
      at === 0 ? result.title : "",
      line.label,
      ...columns.map(({ name }) => (name in line.cells ? shown(line.cells[name].median) : "")),
      leadOf(line),
    ]),
  );
  return table(["Workload", "Measure", ...columns.map(({ title }) => title), "Lua's lead, range"], rows, 2);
}

function footprintTable() {
  const baseline = JSON.parse(readFileSync(new URL("../guard/baseline.json", import.meta.url), "utf8"));
  const countOf = (keys) => String(Number(keys.reduce((sum, key) => sum + baseline[key], 0).toFixed(1)));
  const rows = Object.entries(FOOTPRINT).map(([title, keys]) => [title, countOf(keys)]);
  return table(["With Lua", "Count"], rows);
}

/** Names each run once. Returns that note, and a function that gives a result's mark, if it is from another run. */
function runNotes(mainRun, results) {
  const others = [...new Set(results.map(({ run }) => run))].filter((run) => run !== mainRun);
  const markOf = (run) => `Run ${String.fromCharCode("B".charCodeAt(0) + others.indexOf(run))}`;
  const list = others.map((run) => `- *${markOf(run)}:* ${run}.`).join("\n");
  return {
    legend:
      others.length === 0
        ? [`All figures are for ${mainRun}.`]
        : [`Figures without a mark are for ${mainRun}. Compare figures only within one run.`, list],
    noteOn: ({ run }) => (run === mainRun ? [] : [`*[${markOf(run)}](#measured).*`]),
  };
}

/** A suite with many results leaves most of them in its file. */
function shownPartOf({ text }) {
  return text.split(END_OF_PAGE)[0].trim();
}

/** Returns the Markdown. */
export function details(mainRun) {
  const rows = ROWS.filter(({ name }) => !MEMORY_ROWS.includes(name) && hasRow(name)).map(({ name }) => readRow(name));
  const memory = MEMORY_ROWS.filter(hasRow).map(readRow);
  const suites = readSuites();
  const { legend, noteOn } = runNotes(mainRun, [...rows, ...memory, ...suites]);
  const timed = rows.map((result) => ({
    ...result,
    method: [...noteOn(result), ...conditionsOf(result.machine)].join("\n"),
  }));
  return [
    ...legend,
    "### Jobs",
    ...Object.entries(groupBy(timed, "method")).flatMap(([method, results]) => [method, tableOf(results)]),
    "### Memory",
    ...memory.flatMap((result) => [...noteOn(result), tableOf([result])]),
    "The suite `steps` measures a sleeping workflow.\n[Memory and capacity](../docs/operate/sizing.md) has estimates for other jobs.",
    "### Footprint",
    "These counts are the baseline of `guard --commands`, and do not depend on the machine.\nThey include the commands inside scripts, which some services bill.",
    footprintTable(),
    ...suites.flatMap((suite) => [`### \`npm run bench -- ${suite.name}\``, ...noteOn(suite), shownPartOf(suite)]),
  ].join("\n\n");
}
