/** The README's table: a few figures of EchoMQ with Lua, and how they compare with those of its peers. */

import { shown } from "../report.mjs";
import { table } from "../steps/table.mjs";
import { figureOf, hasRow, readRow, readSuite, readSuiteRuns } from "./results.mjs";

const PEERS = { bullmq: "BullMQ", beeQueue: "bee-queue", dbos: "DBOS" };

/** `lead` is how many times better EchoMQ is. A loss is bold. */
export function verdictOf(lead) {
  if (lead === undefined) return "";
  const times = Math.max(lead, 1 / lead).toFixed(1);
  if (times === "1.0") return "the same";
  return lead > 1 ? `${times}× better` : `**${times}× worse**`;
}

/** Returns `undefined` for a row that has no saved result. `peerFigure` is what BullMQ has in place of `figure`. */
function fromRow(name, figure, unit, peerFigure = figure) {
  if (!hasRow(name)) return undefined;
  const { lines, run } = readRow(name);
  const cellsOf = (wanted) => lines.find((line) => line.figure === wanted).cells;
  const { median } = cellsOf(figure).lua;
  const ratio = median / cellsOf(peerFigure).bullmq.median;
  return { value: `${shown(median)} ${unit}`, bullmq: figure === "perSecond" ? ratio : 1 / ratio, runs: [run] };
}

function singleJob(figure, beeQueueHeading) {
  const line = fromRow("ordinary-single", figure, "µs");
  const suite = readSuite("single-jobs");
  const beeQueue = figureOf(suite, "ordinary-single", beeQueueHeading);
  return { ...line, beeQueue, runs: [...line.runs, suite.run] };
}

function latency(label) {
  const suite = readSuite("single-jobs");
  const [us, bullmq, beeQueue] = ["EchoMQ, µs", "BullMQ, ratio", "bee-queue, ratio"].map((heading) =>
    figureOf(suite, label, heading),
  );
  return { value: `${shown(us)} µs`, bullmq, beeQueue, runs: [suite.run] };
}

function installedSize() {
  const size = readSuite("size");
  const [ours, bullmq, beeQueue] = ["EchoMQ", "BullMQ", "bee-queue"].map((heading) =>
    figureOf(size, "Installed with dependencies, MB", heading),
  );
  return { value: `${shown(ours)} MB`, bullmq: bullmq / ours, beeQueue: beeQueue / ours, runs: [size.run] };
}

function memoryWithRetries(figure) {
  return fromRow("memory-retries", figure, "bytes", "by name");
}

function workflow() {
  if (!("workflow" in readSuiteRuns())) return undefined;
  const suite = readSuite("workflow");
  const [ours, dbos] = ["EchoMQ", "DBOS"].map((heading) => figureOf(suite, "CPU per workflow, µs", heading));
  return { value: `${shown(ours)} µs`, dbos: dbos / ours, runs: [suite.run] };
}

/** A comparison that follows the table, or `undefined` without a saved result. */
function against(peer, measure, line) {
  return line && { peer, text: `${measure}, ${verdictOf(line[peer])}`, runs: line.runs };
}

/** Returns the table with its further comparisons, and the different runs that they came from. There should be one. */
export function summary() {
  const rows = Object.entries({
    "Peak throughput, with empty handlers": fromRow("process-100", "perSecond", "jobs/s"),
    "Server CPU per job in a backlog": fromRow("ordinary-backlog", "serverUs", "µs"),
    "Server CPU per job in a backlog, with a schema, tenant, tag and result": fromRow(
      "ordinary-backlog-defined",
      "serverUs",
      "µs",
    ),
    "Server CPU per job that arrives alone": fromRow("ordinary-single", "serverUs", "µs"),
    "Time from an add to the job's start": latency("add to start"),
    "Installed size, with dependencies": installedSize(),
  }).filter(([, line]) => line !== undefined);
  const definedCpu = (row) => fromRow(`ordinary-${row}-defined`, "serverUs", "µs");
  const others = [
    against("bullmq", "server CPU per defined job with 200 ms handlers and 20 slots", definedCpu("slow-20")),
    against("bullmq", "with a limit for each tenant", definedCpu("tenant-limits")),
    against("bullmq", "memory per waiting job without options", fromRow("memory", "40 B", "bytes")),
    against("bullmq", "per defined job with retries", memoryWithRetries("defined")),
    against("beeQueue", "server CPU per job that arrives alone", singleJob("serverUs", "bee-queue, server CPU")),
    against("beeQueue", "time to its result", latency("addAndWait")),
    against("beeQueue", "installed size", installedSize()),
    against("dbos", "CPU per workflow of five steps", workflow()),
  ].filter((other) => other !== undefined);
  const sentences = Object.entries(PEERS).flatMap(([key, name]) => {
    const verdicts = others.filter(({ peer }) => peer === key).map(({ text }) => text);
    return verdicts.length === 0 ? [] : [`- Against ${name}: ${verdicts.join("; ")}.`];
  });
  const cells = rows.map(([title, line]) => [title, line.value, verdictOf(line.bullmq)]);
  return {
    table: [table(["Measure", "EchoMQ", "Against BullMQ"], cells), "", ...sentences].join("\n"),
    runs: [...new Set([...rows.map(([, line]) => line), ...others].flatMap(({ runs }) => runs))],
  };
}
