/** Writes the saved results into the README and the benchmark page, so that no figure is typed by hand. */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { COLUMNS } from "../columns.mjs";
import { headOf, labelOf, shown } from "../report.mjs";
import { ROWS } from "../rows.mjs";

export const RESULTS = new URL("../results/", import.meta.url);
const SECTION = /(?<=<!-- generated from bench\/results -->\n).*(?=<!-- end of figures -->)/s;

const HEADLINES = {
  "ordinary-single": ["serverUs", "clientUs"],
  "ordinary-single-kept": ["serverUs", "clientUs"],
  "ordinary-backlog-kept": ["serverUs", "clientUs"],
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

function tableOf(lines, names) {
  const columns = COLUMNS.filter(({ name }) => names?.includes(name) ?? lines.some(({ cells }) => name in cells));
  const rows = [
    ["Workload", "Measure", ...columns.map(({ title }) => title)],
    ["---", "---", ...columns.map(() => "---:")],
    ...lines.map(({ result, label, cells }, at) => [
      lines[at - 1]?.result === result ? "" : result.title,
      label,
      ...columns.map(({ name }) => (name in cells ? shown(cells[name].median) : "")),
    ]),
  ];
  const methods = new Set(lines.map(({ result }) => headOf(result.machine).join("\n")));
  return [rows.map((row) => `| ${row.join(" | ")} |`).join("\n"), ...methods].join("\n\n");
}

/** The README's summary of the `features` suite: the worst feature row, and where bee-queue does better. */
function weakestResults() {
  if (!readdirSync(RESULTS).includes("features.txt")) return [];
  const rows = read("features.txt")
    .split("\n")
    .map((line) => line.split("|").map((cell) => cell.trim()));
  const [[, feature, mode, , ratio]] = rows
    .filter(([, , jobs]) => jobs === "single" || jobs === "backlog")
    .sort(([, , , , one], [, , , , other]) => Number(one) - Number(other));
  const worst = `In our worst feature row (${feature}, ${mode}), BullMQ uses ${ratio} times our server CPU with Lua.`;
  return [[worst, ...beeQueueLead(rows)].join("\n")];
}

/** One sentence with the measures in which bee-queue beats EchoMQ in some row, if there are any. */
function beeQueueLead(rows) {
  const ratios = (name, column) => rows.flatMap((row) => (name.test(row[1]) && row[column] ? [row[column]] : []));
  const leads = Object.entries({
    latency: ratios(/^(?:add to start|addAndWait)/, 4),
    "server CPU": ratios(/^ordinary-/, 4),
    "client CPU": ratios(/^ordinary-/, 5),
  })
    .map(([measure, all]) => [measure, all.toSorted((one, other) => one - other)])
    .filter(([, all]) => all[0] < 1)
    .map(([measure, all]) => `${[...new Set([all[0], all.at(-1)])].join(" to ")} times our ${measure}`);
  if (leads.length === 0) return [];
  const list = new Intl.ListFormat("en-GB").format(leads);
  return [`For plain jobs that arrive one at a time, bee-queue needs ${list}.`];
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
    "../../README.md": [tableOf(headlines(), ["lua", "native", "bullmq"]), ...weakestResults()].join("\n\n"),
    "../README.md": [tableOf(all), ...features].join("\n\n"),
  }).map(([path, figures]) => {
    const url = new URL(path, import.meta.url);
    const page = readFileSync(url, "utf8");
    if (!SECTION.test(page)) throw new Error(`${path} has no section for the figures.`);
    return { url, text: page.replace(SECTION, () => `\n${figures}\n\n`) };
  });
}

export function writeFigures() {
  for (const { url, text } of pages()) writeFileSync(url, text);
}
