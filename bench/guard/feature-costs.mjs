/**
 * Counts the server's commands and instructions per job for each feature.
 *
 * It sends a worker's calls in a fixed sequence instead of running one, so the counts do not depend on timing. `single`
 * adds, claims and completes one job at a time. `backlog` drains stored jobs at concurrency 10.
 */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Queue } from "../../dist/index.js";
import { SCRIPTS } from "../../dist/storage/valkey/scripts.generated.js";
import { MODULE_PATH } from "../../tools/rust/module-path.mjs";
import { startBenchServer } from "../bench-server.mjs";
import { FEATURES } from "../features.mjs";
import { JOB_NAME, PAYLOAD } from "../rows.mjs";
import { Exchange, infoOf } from "../wire.mjs";

const SINGLES = 50;
const BACKLOG = 400;
const CONCURRENCY = 10;
const PREFETCH = 190;

/** Valgrind slows the server about fifty times. */
const COMMAND_MS_MAX = 60_000;

const CALLGRIND = [
  "valgrind",
  "--tool=callgrind",
  "--trace-children=yes",
  // Writes the count whenever the server calls `getcwd`, which `CONFIG GET dir` does.
  "--dump-before=getcwd",
  // Excludes the server's periodic work, whose share grows with the machine's load.
  "--toggle-collect=serverCron",
  "--collect-atstart=yes",
];

/** Retries and flows need a real worker. */
const COUNTED_FEATURES = Object.keys(FEATURES).filter((name) => !FEATURES[name].failsOnce && !FEATURES[name].children);

/** Returns the figures by baseline key. `column` is `lua` or `native`. */
export async function featureCosts(column, { names = COUNTED_FEATURES, countsInstructions = false } = {}) {
  const unknown = names.find((name) => !COUNTED_FEATURES.includes(name));
  if (unknown !== undefined) throw new Error(`--row must be one of ${COUNTED_FEATURES.join(", ")}, not ${unknown}.`);
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  const server = await startBenchServer(
    ["--hz", "1", ...(column === "native" ? ["--loadmodule", MODULE_PATH] : [])],
    countsInstructions ? [...CALLGRIND, `--callgrind-out-file=${folder}/count`] : [],
  );
  const exchange = await Exchange.open(server.url);
  const read = async () => {
    const commands = Number((await infoOf(server.url, "stats")).total_commands_processed);
    await exchange.ask("CONFIG", "GET", "dir");
    return commands;
  };
  const native = column === "native" ? "require" : "off";
  const connection = { url: server.url, native, commandTimeoutMs: COMMAND_MS_MAX };
  const figures = {};
  let queue;
  try {
    await exchange.ask("SCRIPT", "LOAD", SCRIPTS.TURN.text);
    for (const name of names) {
      queue = new Queue(name, { connection });
      const client = await openClient(queue, name, column, exchange);
      for (const [mode, jobs, work] of await phasesOf(client)) {
        const before = await read();
        await work();
        await exchange.ask("CONFIG", "GET", "dir");
        if (countsInstructions) figures[`${name} ${mode} ${column}: instructions a job`] = lastCount(folder) / jobs;
        figures[`${name} ${mode} ${column}: commands a job`] = ((await read()) - before) / jobs;
      }
      await queue.close();
    }
  } finally {
    await queue?.close();
    exchange.close();
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
  return figures;
}

/** Warms up, which also fills the retained jobs, and returns the measured phases. */
async function phasesOf({ add, addMany, drain }) {
  const singles = async (count) => {
    for (let at = 0; at < count; at++) await add().then(drain);
  };
  await addMany(100).then(drain);
  await singles(3);
  return [
    ["single", SINGLES, () => singles(SINGLES)],
    ["add", BACKLOG, () => addMany(BACKLOG)],
    ["backlog", BACKLOG, drain],
  ];
}

async function openClient(queue, name, column, exchange) {
  const { options, setup, keep = 0, hasListener } = FEATURES[name];
  const base = `emq:{${name}}:`;
  await setup?.(queue);
  if (hasListener) await exchange.ask("SET", `${base}listeners`, "9000000000000", "PX", "3600000");
  const keys = ["pending", "active", "schedule", "wake", ""].map((key) => base + key);
  const command = [...(column === "native" ? ["EMQ.TURN"] : ["EVALSHA", SCRIPTS.TURN.sha]), "5", ...keys];
  const terms = ["t", "1", String(keep), "0", "10000", "0", "0"];
  let serial = 0;
  const next = () => ({ name: JOB_NAME, data: PAYLOAD, opts: options?.(serial++) });
  const turn = async (jobs) => {
    const done = jobs.flatMap((id, at) => (at % 8 === 0 ? [id, String(jobs[at + 1]), "1"] : []));
    const runs = done.length === 0 ? [] : [...terms, "r", String(done.length / 3), ...done];
    const prefetch = ["q", "1", String(PREFETCH), "2"];
    return (await exchange.ask(...command, "worker-1", "30000", String(CONCURRENCY), ...runs, ...prefetch))[3];
  };
  return {
    add: async () => {
      const { data, opts } = next();
      await queue.add(JOB_NAME, data, opts);
    },
    addMany: (count) => queue.addBulk(Array.from({ length: count }, next)),
    drain: async () => {
      await exchange.ask("LPOP", `${base}wake`);
      for (let jobs = await turn([]); jobs.length > 0; ) jobs = await turn(jobs);
    },
  };
}

function lastCount(folder) {
  const last = Math.max(...readdirSync(folder).map((file) => Number(file.split(".")[1] ?? 0)));
  return Number(/^(?:summary|totals): (\d+)/m.exec(readFileSync(join(folder, `count.${last}`), "utf8"))[1]);
}
