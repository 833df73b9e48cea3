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

/** Returns the table, and the different runs that its figures came from. There should be only one. */
export function summary() {
  const lines = Object.entries({
    "Peak throughput, with empty handlers": fromRow("process-100", "perSecond", "jobs/s"),
    "Server CPU per job in a backlog": fromRow("ordinary-backlog", "serverUs", "µs"),
    "The same, shared fairly among 100 tenants": fromRow("ordinary-backlog-lanes", "serverUs", "µs"),
    "The same, with a schema, lane, tag and result": fromRow("ordinary-backlog-defined", "serverUs", "µs"),
    "Server CPU per job that arrives alone": singleJob("serverUs", "bee-queue, server CPU"),
    "Alone, with a schema, lane, tag and result": fromRow("ordinary-single-defined", "serverUs", "µs"),
    "Node.js CPU per job that arrives alone": singleJob("clientUs", "bee-queue, client CPU"),
    "Node.js CPU, with a schema, lane, tag and result": fromRow("ordinary-single-defined", "clientUs", "µs"),
    "Time from an add to the job's start": latency("add to start"),
    "Time from an add to its result": latency("addAndWait"),
    "Memory per waiting job of 40 bytes": fromRow("memory", "40 B", "bytes"),
    "With retries and removal, from a definition": memoryWithRetries("defined"),
    "With those, and a lane, tag and result": memoryWithRetries("defined, with lane, tag and result"),
    "With retries and removal, by name": memoryWithRetries("by name"),
    "Server and Node.js CPU per workflow of five steps": workflow(),
    "Installed size, with dependencies": installedSize(),
  }).filter(([, line]) => line !== undefined);
  const peers = Object.keys(PEERS).filter((peer) => lines.some(([, line]) => peer in line));
  const rows = lines.map(([title, line]) => [title, line.value, ...peers.map((peer) => verdictOf(line[peer]))]);
  return {
    table: table(["Measure", "EchoMQ", ...peers.map((peer) => `Against ${PEERS[peer]}`)], rows),
    runs: [...new Set(lines.flatMap(([, { runs }]) => runs))],
  };
}
