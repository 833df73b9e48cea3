/** The figures of the benchmark page: the rows and suites that help a user to choose or to size, and the footprint. */

import { readFileSync } from "node:fs";
import { COLUMNS } from "../columns.ts";
import { shown } from "../report.ts";
import { table } from "../steps/table.mjs";
import { readExcerpts } from "./excerpts.ts";
import { lostCalls } from "./lost-calls.ts";
import { readOutputs, readRow } from "./results.mjs";

/** The rows that the page shows. The others stay in results/. */
const JOB_ROWS = [
  "ordinary-single",
  "ordinary-single-10-defined",
  "ordinary-backlog",
  "ordinary-backlog-defined",
  "ordinary-slow-20",
  "ordinary-slow-20-defined",
  "ordinary-tenant-limits-defined",
  "process-100",
  "network-1ms",
  "add-1",
  "bulk-1000",
];
const MEMORY_ROWS = ["memory", "memory-retries"];

/** Those on single jobs and workflows come before the memory. */
const LEADING_EXCERPTS = 2;

/** The title of each published count, with the keys of the baseline that add up to it. */
const FOOTPRINT = {
  "Round trips before a process's first add resolves": ["first add: round trips"],
  "An idle worker's commands a minute": ["idle worker: commands a minute"],
  "The same, with a delayed job and a scheduler": ["idle worker, delayed job and scheduler: commands a minute"],
  "Commands to add and process a job of a backlog in 100 lanes": laneKeys("100-lanes"),
  "The same, in ordered lanes": laneKeys("100-ordered-lanes"),
  "The same, with a default concurrency and rate": laneKeys("100-limited-lanes"),
  "Calls for an order with a lane, four steps and a wait, ten at once": ["workflows-order: calls a job"],
  "Commands for that order": ["workflows-order: commands a job"],
  "Calls for an agent of 50 steps": ["workflows-agent: calls a job"],
  "Commands for that agent": ["workflows-agent: commands a job"],
};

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

function tableOf(results, markOf) {
  const columns = COLUMNS.filter(({ name }) =>
    results.some(({ figures }) => figures.some(({ column }) => column === name)),
  );
  const rows = results.flatMap((result) =>
    shownLines(result).map((line, at) => [
      at === 0 ? result.title : "",
      line.label,
      ...columns.map(({ name }) => (name in line.cells ? shown(line.cells[name].median) : "")),
      leadOf(line),
      at === 0 ? markOf(result) : "",
    ]),
  );
  return table(["Workload", "Measure", ...columns.map(({ title }) => title), "Lua's lead, range", "Run"], rows, 2);
}

function footprintTable() {
  const baseline = JSON.parse(readFileSync(new URL("../guard/baseline.json", import.meta.url), "utf8"));
  const countOf = (keys) => String(Number(keys.reduce((sum, key) => sum + baseline[key], 0).toFixed(1)));
  const rows = Object.entries(FOOTPRINT).map(([title, keys]) => [title, countOf(keys)]);
  return table(["With Lua", "Count"], rows);
}

/** Returns the Markdown. */
export function details() {
  // Each run gets a letter when it is first used.
  const letters = new Map();
  const markOf = ({ run, caveats }) =>
    letters.getOrInsert([`${run}.`, ...caveats].join(" "), String.fromCharCode("A".charCodeAt(0) + letters.size));
  const excerpts = readExcerpts();
  const section = ([title, parts]) => [
    `### ${title}`,
    ...parts.map((part) => `*Run ${markOf(part)}.*${part.text.startsWith("|") ? "\n\n" : "\n"}${part.text}`),
  ];
  const sections = [
    "### Jobs",
    tableOf(JOB_ROWS.map(readRow), markOf),
    ...excerpts.slice(0, LEADING_EXCERPTS).flatMap(section),
    "### Memory",
    tableOf(MEMORY_ROWS.map(readRow), markOf),
    "[Memory and capacity](../docs/operate/sizing.md) has estimates for other jobs, and for waiting workflows.",
    "### Footprint",
    "These counts do not depend on the machine. They include the commands inside scripts, which some services bill.",
    footprintTable(),
    "### Other calls",
    lostCalls(readOutputs("calls"), markOf),
    ...excerpts.slice(LEADING_EXCERPTS).flatMap(section),
  ];
  return [...sections, "### Runs", [...letters].map(([run, letter]) => `- **${letter}:** ${run}`).join("\n")].join(
    "\n\n",
  );
}
