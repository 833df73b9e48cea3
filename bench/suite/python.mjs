/**
 * The Python client beside Dramatiq, BullMQ for Python, arq and an earlier release:
 * `npm run bench -- python [--release VERSION] [--parser python|c] [--quick]`.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { COMMITS } from "../../tools/release/build-release.ts";
import { startBenchServer } from "../bench-server.mjs";
import { installAll } from "../python/environments.mjs";
import { spread } from "../report.ts";
import { startDelayProxy } from "../runner/delay-proxy.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { median, table, whole } from "../steps/table.mjs";

const known = Object.keys(COMMITS);
const { release, parser, quick } = parseArgs({
  options: {
    release: { type: "string", default: known.at(-1) },
    parser: { type: "string", default: "python" },
    quick: { type: "boolean" },
  },
}).values;
if (!known.includes(release)) throw new Error(`--release must be one of ${known.join(", ")}, not ${release}.`);
if (parser !== "python" && parser !== "c") throw new Error(`--parser must be python or c, not ${parser}.`);

const SIDE = fileURLToPath(new URL("../python/side.py", import.meta.url));
const RUN_MS_MAX = 300_000;
const ROUNDS = quick ? 1 : 5;
const [JOBS, DELAYED_JOBS] = quick ? [200, 100] : [4000, 1000];

const CONTENDERS = {
  threads: { label: "EchoMQ, `Queue` and threads", environment: "current", library: "echomq" },
  async: { label: "EchoMQ, `AsyncQueue` and `async`", environment: "current", library: "echomq_async" },
  released: { label: `EchoMQ ${release}`, environment: "released", library: "echomq" },
  dramatiq: { label: "Dramatiq", environment: "peers", library: "dramatiq" },
  bullmq: { label: "BullMQ", environment: "peers", library: "bullmq" },
  arq: { label: "arq", environment: "arq", library: "arq" },
};

const COMPARISONS = [
  { work: "`Queue.add`", figure: "adds", ours: "threads", peers: ["dramatiq", "bullmq"] },
  { work: "`AsyncQueue.add`", figure: "adds", ours: "async", peers: ["bullmq", "arq"] },
  { work: "`async` handlers", figure: "runs", ours: "async", peers: ["bullmq", "arq"] },
  { work: "Handlers in threads", figure: "runs", ours: "threads", peers: ["dramatiq"] },
  { work: "Handlers in threads", figure: "runs", ours: "threads", peers: ["released"] },
];

/** Runs one library in a new process. `tripCount` returns the round trips so far. */
async function measure(python, library, { url, jobs, tripCount = () => Number.NaN }) {
  const args = [SIDE, library, url.replace("valkey:", "redis:"), String(jobs), parser];
  const child = spawn(python, args, { stdio: ["pipe", "pipe", "inherit"], timeout: RUN_MS_MAX, killSignal: "SIGKILL" });
  const exited = once(child, "exit");
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const read = async () => {
    const { value, done } = await lines.next();
    if (done) throw new Error(`The run of ${library} ended without its figures`);
    return Number(value);
  };
  const nextPhase = () => {
    child.stdin.write("\n");
    return read();
  };
  try {
    await read();
    const before = tripCount();
    const adds = await nextPhase();
    const trips = (tripCount() - before) / jobs;
    return { adds, trips, runs: await nextPhase() };
  } finally {
    child.kill("SIGKILL");
    await exited;
  }
}

/** Returns each contender's rounds, by its name. */
async function measureAll(server, environments, network) {
  const measureOne = async ({ environment, library }) => {
    await server.flush();
    return await measure(environments[environment].python, library, network);
  };
  const results = await takeTurns(Object.values(CONTENDERS), measureOne, ROUNDS);
  return Object.fromEntries(Object.keys(CONTENDERS).map((name, at) => [name, results[at]]));
}

const medianOf = (rounds, figure) => median(rounds.map((round) => round[figure]));

/** Our rate over that of the faster peer, in paired rounds. */
function ratioCell(results, { figure, ours, peers }) {
  const [faster] = peers.map((name) => results[name]).sort((a, b) => medianOf(b, figure) - medianOf(a, figure));
  const ratios = spread(results[ours].map((round, at) => round[figure] / faster[at][figure]));
  return `${ratios.median.toFixed(2)} (${ratios.min.toFixed(2)} to ${ratios.max.toFixed(2)})`;
}

function print({ current, peers, arq, pythonVersion }, loopback, delayed) {
  const ratios = COMPARISONS.map((comparison) => {
    const labels = comparison.peers.map((name) => CONTENDERS[name].label).join(" and ");
    const beside = comparison.peers.length > 1 ? `The faster of ${labels}` : labels;
    return [comparison.work, beside, ratioCell(loopback, comparison), ratioCell(delayed, comparison)];
  });
  const rates = Object.entries(CONTENDERS).map(([name, { label }]) => [
    label,
    medianOf(delayed[name], "trips").toFixed(2),
    ...["adds", "runs"].flatMap((figure) => [loopback, delayed].map((all) => whole(medianOf(all[name], figure)))),
  ]);
  console.log(`EchoMQ's jobs per second over the other's: the median and range of ${ROUNDS} rounds.

${table(["Work", "Beside", "Loopback", "1 ms round trip"], ratios, 2)}

${table(["Library", "Round trips per add", "Adds/s", "At 1 ms", "Jobs/s", "At 1 ms"], rates)}

- One process adds ${whole(JOBS)} empty jobs one at a time, or ${whole(DELAYED_JOBS)} at 1 ms, and then runs them at
  concurrency 10. Completed jobs are removed. arq polls every 10 ms.
- ${pythonVersion}, valkey-py ${current.versions.valkey}, Dramatiq ${peers.versions.dramatiq}, BullMQ \
${peers.versions.bullmq} and arq ${arq.versions.arq}, all ${parser === "c" ? "with" : "without"} hiredis or libvalkey.`);
}

const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
const server = await startBenchServer();
const proxy = await startDelayProxy(server.url, 1);
try {
  const environments = await installAll(folder, COMMITS[release], parser);
  const loopback = await measureAll(server, environments, { url: server.url, jobs: JOBS });
  print(environments, loopback, await measureAll(server, environments, { ...proxy, jobs: DELAYED_JOBS }));
} finally {
  proxy.stop();
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
}
