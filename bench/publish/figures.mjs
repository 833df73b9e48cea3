/** Writes the saved results into the README and the benchmark page, so that no figure is typed by hand. */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { COLUMNS } from "../columns.mjs";
import { headOf, labelOf, shown } from "../report.mjs";
import { ROWS } from "../rows.mjs";

export const RESULTS = new URL("../results/", import.meta.url);
const SECTION = /(?<=<!-- generated from bench\/results -->\n).*(?=<!-- end of figures -->)/s;
const CLAIM = /BullMQ needs \d.*?as many jobs per second\./s;

const HEADLINES = {
  "ordinary-single": ["serverUs", "clientUs"],
  "ordinary-single-kept": ["serverUs", "clientUs"],
  "ordinary-backlog": ["serverUs", "clientUs"],
  "ordinary-backlog-kept": ["serverUs", "clientUs"],
  "ordinary-backlog-limited": ["serverUs", "clientUs"],
  "ordinary-backlog-lanes": ["serverUs", "clientUs"],
  "add-1": ["perSecond"],
  "bulk-1000": ["perSecond"],
  "process-100": ["perSecond"],
  "process-kept": ["perSecond"],
};

const read = (file) => readFileSync(new URL(file, RESULTS), "utf8");

function readResults() {
  const files = readdirSync(RESULTS);
  return ROWS.filter(({ name }) => files.includes(`${name}.json`)).map(({ name }) => JSON.parse(read(`${name}.json`)));
}

/** One line per figure that `namesOf` selects from a result, with a cell per column. */
function linesOf(namesOf) {
  return readResults().flatMap((result) =>
    namesOf(result).map((name) => ({
      result,
      name,
      label: labelOf(result, name),
      cells: Object.fromEntries(result.figures.filter(({ figure }) => figure === name).map((one) => [one.column, one])),
    })),
  );
}

/** The lines that the README and its chart show. */
export function headlines() {
  return linesOf(({ name }) => HEADLINES[name] ?? []);
}

/** How many times better Lua is than BullMQ, from its worst round against BullMQ's best to the reverse. */
function leadOf({ name, cells: { lua, bullmq } }) {
  if (lua === undefined || bullmq === undefined) return "";
  const [over, under] = name === "perSecond" ? [lua, bullmq] : [bullmq, lua];
  return rangeText([over.min / under.max, over.max / under.min]);
}

function rangeText(ratios) {
  return [...new Set([Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(1)))].join(" to ");
}

function tableOf(lines, names) {
  const columns = COLUMNS.filter(({ name }) => names?.includes(name) ?? lines.some(({ cells }) => name in cells));
  const rows = [
    ["Workload", "Measure", ...columns.map(({ title }) => title), "Lua's lead, range"],
    ["---", "---", ...columns.map(() => "---:"), "---:"],
    ...lines.map(({ result, label, cells }, at) => [
      lines[at - 1]?.result === result ? "" : result.title,
      label,
      ...columns.map(({ name }) => (name in cells ? shown(cells[name].median) : "")),
      leadOf(lines[at]),
    ]),
  ];
  return rows.map((row) => `| ${row.join(" | ")} |`).join("\n");
}

/** One table for each machine and release, followed by its method. */
function tablesOf(lines, names) {
  const methodOf = ({ result }) => headOf(result.machine).join("\n");
  return [...new Set(lines.map(methodOf))].flatMap((method) => {
    const own = lines.filter((line) => methodOf(line) === method);
    return [tableOf(own, names), method];
  });
}

/** The README's summary of the `features` suite: the worst feature row. */
function weakestResults() {
  if (!readdirSync(RESULTS).includes("features.txt")) return [];
  const rows = read("features.txt")
    .split("\n")
    .map((line) => line.split("|").map((cell) => cell.trim()));
  const [[, feature, mode, , ratio]] = rows
    .filter(([, , jobs]) => jobs === "single" || jobs === "backlog")
    .sort(([, , , , one], [, , , , other]) => Number(one) - Number(other));
  return [`In our worst feature row (${feature}, ${mode}), BullMQ uses ${ratio} times our server CPU with Lua.`];
}

/** The README's opening claim: BullMQ's cost over that of EchoMQ with Lua, on ordinary jobs and then at peak. */
function claimOf(lines) {
  const rangeOf = (rows, figure, power) => {
    const chosen = lines.filter(({ result, name }) => rows.test(result.name) && name === figure);
    return rangeText(chosen.map(({ cells }) => cells.lua.ratio ** power));
  };
  const [server, client] = ["serverUs", "clientUs"].map((figure) => rangeOf(/^ordinary-/, figure, -1));
  const peak = rangeOf(/^process-/, "perSecond", 1);
  return [
    `BullMQ needs ${server} times our server CPU and`,
    `${client} times our client CPU. At peak, with empty handlers, EchoMQ processes ${peak} times`,
    "as many jobs per second.",
  ].join("\n  ");
}

/** Each page with its up-to-date text. */
export function pages() {
  const all = linesOf(({ figures }) => {
    const names = [...new Set(figures.map(({ figure }) => figure))];
    return names.includes("perSecond") ? ["perSecond"] : names;
  });
  const features = readdirSync(RESULTS)
    .filter((file) => file.endsWith(".txt"))
    .map((file) => `### \`npm run bench -- ${basename(file, ".txt")}\`\n\n${read(file).trim()}`);
  return Object.entries({
    "../../README.md": [...tablesOf(headlines(), ["lua", "native", "bullmq"]), ...weakestResults()].join("\n\n"),
    "../README.md": [...tablesOf(all), ...features].join("\n\n"),
  }).map(([path, figures]) => {
    const url = new URL(path, import.meta.url);
    const page = readFileSync(url, "utf8");
    if (!SECTION.test(page)) throw new Error(`${path} has no section for the figures.`);
    return { url, text: page.replace(SECTION, () => `\n${figures}\n\n`).replace(CLAIM, () => claimOf(headlines())) };
  });
}

export function writeFigures() {
  for (const { url, text } of pages()) writeFileSync(url, text);
}
