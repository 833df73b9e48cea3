/**
 * Counts the server's commands and instructions per job for each feature.
 *
 * It sends a worker's calls in a fixed sequence instead of running one, so the counts do not depend on timing. `single`
 * adds, claims and completes one job at a time. `backlog` drains stored jobs at concurrency 10.
 */

import { setTimeout as pause } from "node:timers/promises";
import { defineQueue, FlowProducer, FlowRelay, Queue, typed } from "../../dist/index.js";
import { SCRIPTS } from "../../dist/storage/valkey/scripts.generated.js";
import { definedQueue, ownerOf } from "../defined-job.mjs";
import { FEATURES } from "../features.mjs";
import { JOB_NAME, PAYLOAD } from "../rows.mjs";
import { perJob, withCountingServer } from "./counting-server.mjs";

const SINGLES = 50;
const BACKLOG = 400;
const CONCURRENCY = 10;
const PREFETCH = 190;

/** Valgrind slows the server about fifty times. */
const COMMAND_MS_MAX = 60_000;

/** The job of defined-job.mjs. Without prefetch, workers with short handlers claim about two jobs per call. */
const DEFINED = { isDefined: true, backlog: 200, concurrency: 2 };

/** How long a definition keeps a declared result. */
const RESULT_MS = 60_000;

/** `add-and-wait` is the server's part of that latency row. That of "add to start" is `plain`. */
const COUNTED = {
  ...FEATURES,
  "add-and-wait": { isAwaited: true },
  defined: DEFINED,
  "defined-job-id": { ...DEFINED, ...FEATURES["job-id"] },
  "defined-deduplication": { ...DEFINED, ...FEATURES.deduplication },
};

/** The delay of a retry. A call's clock stands still, so the retry is never due in the call that fails the job. */
const RETRY_MS = 1;

/**
 * Returns the figures by baseline key. `column` is `lua` or `native`. A feature may set `backlog`, the number of jobs
 * in its bulk add, and `concurrency`.
 */
export async function featureCosts(column, settings = {}) {
  const { features = COUNTED, names = Object.keys(features), countsInstructions = false } = settings;
  const unknown = names.find((name) => !(name in features));
  if (unknown !== undefined) {
    throw new Error(`--row must be one of ${Object.keys(features).join(", ")}, not ${unknown}.`);
  }
  // Each defined job gets an empty server. After the other rows, the cost of its add varies by more than the margin.
  const defined = names.filter((name) => features[name].isDefined);
  const groups = [names.filter((name) => !defined.includes(name)), ...defined.map((name) => [name])];
  const figures = {};
  for (const group of groups.filter(({ length }) => length > 0)) {
    const measure = (server) => costsOnOneServer(server, column, { features, names: group });
    Object.assign(figures, await withCountingServer({ column, countsInstructions }, measure));
  }
  return figures;
}

async function costsOnOneServer({ url, exchange, count }, column, { features, names }) {
  const connection = { url, native: column === "native" ? "require" : "off", commandTimeoutMs: COMMAND_MS_MAX };
  const figures = {};
  for (const name of names) {
    const client = await openClient(name, features[name], connection, column, exchange);
    try {
      for (const [mode, jobs, work] of await phasesOf(client, features[name]))
        Object.assign(figures, perJob(`${name} ${mode} ${column}`, await count(work), jobs));
    } finally {
      await client.close();
    }
  }
  return figures;
}

/** Warms up, which also fills the retained jobs, and returns the measured phases. */
async function phasesOf({ runOne, addMany, drain, size }, { backlog = BACKLOG }) {
  const singles = async (count) => {
    for (let at = 0; at < count; at += size) await runOne();
  };
  await addMany?.(100).then(drain);
  await singles(3 * size);
  const single = ["single", SINGLES, () => singles(SINGLES)];
  if (addMany === undefined) return [single];
  return [single, ["add", backlog, () => addMany(backlog)], ["backlog", backlog, drain]];
}

/** `size` is the number of jobs that one add creates. */
async function openClient(name, feature, connection, column, exchange) {
  const { options, setup, hasListener, children = 0, isAcross, isAwaited, isDefined } = feature;
  // Without a node number, a producer reserves IDs in blocks whose size depends on its speed.
  const queue = new Queue(isDefined ? definedQueue({ defineQueue, typed }, name) : name, { connection, node: 1 });
  const flows = children > 0 ? new FlowProducer({ connection, node: 2 }) : undefined;
  const childQueue = isAcross ? `${name}-children` : name;
  await setup?.(queue);
  if (hasListener) await exchange.ask("SET", `emq:{${name}}:listeners`, "9000000000000", "PX", "3600000");
  // A definition's worker registers its job names, which every claim from a lane then checks.
  if (isDefined) await exchange.ask(...turnOf(name, column, 0), "w", "1", "3600000", "20", `["${JOB_NAME}"]`);
  let serial = 0;
  const job = () => {
    const at = serial++;
    return { name: JOB_NAME, data: isDefined ? { ...ownerOf(at), ...PAYLOAD } : PAYLOAD, opts: options?.(at) };
  };
  const child = () => ({ ...job(), queueName: childQueue });
  const flow = () => ({ ...job(), queueName: name, children: Array.from({ length: children }, child) });
  const drain = async () => {
    if (isAcross) {
      await drainQueue(childQueue, feature, column, exchange);
      // Closing delivers the children's outcomes.
      await new FlowRelay([childQueue], { connection }).close({ timeout: COMMAND_MS_MAX });
    }
    await drainQueue(name, feature, column, exchange);
  };
  const runOne = async () => {
    const { data, opts } = job();
    if (isAwaited) {
      const stored = exchange.ask("BLPOP", `emq:{${name}}:wake`, "0");
      await Promise.all([queue.addAndWait(JOB_NAME, data, opts), stored.then(drain)]);
    } else await (flows?.add(flow()) ?? queue.add(JOB_NAME, data, opts)).then(drain);
  };
  const size = 1 + children;
  const addMany = (count) => (flows ?? queue).addBulk(Array.from({ length: count / size }, flows ? flow : job));
  const close = () => Promise.all([queue.close(), flows?.close()]);
  return { runOne, addMany: isAwaited ? undefined : addMany, drain, size, close };
}

/** A `TURN` for `want` jobs, up to its runs. */
function turnOf(name, column, want) {
  const keys = ["pending", "active", "schedule", "wake", ""].map((key) => `emq:{${name}}:${key}`);
  const command = column === "native" ? ["EMQ.TURN"] : ["EVALSHA", SCRIPTS.TURN.sha];
  return [...command, "5", ...keys, "worker-1", "30000", String(want)];
}

/** Sends a worker's calls until the queue has no job left to claim or retry. */
async function drainQueue(name, { keep = 0, failsOnce, isDefined, concurrency = CONCURRENCY }, column, exchange) {
  const base = `emq:{${name}}:`;
  const turn = turnOf(name, column, concurrency);
  const terms = ["t", "1", String(keep), "0", "10000", "0", String(isDefined ? RESULT_MS : 0)];
  const prefetch = [isDefined ? "q" : "h", "1", String(PREFETCH), "2"];
  const runOf = (op, rows) => (rows.length === 0 ? [] : [op, String(rows.length), ...rows.flat()]);
  await exchange.ask("LPOP", `${base}wake`);
  let held = [];
  let failed;
  do {
    const fails = ([, token]) => failsOnce && token === "1";
    failed = held.filter(fails).map((job) => [...job, String(RETRY_MS), "3", "Error: Try again"]);
    const done = held.filter((job) => !fails(job)).map((job) => [...job, "1"]);
    const retention = failed.length > 0 || isDefined ? terms : ["n", "1", String(keep)];
    const runs = held.length === 0 ? [] : [...retention, ...runOf("f", failed), ...runOf("r", done)];
    const [, , , jobs] = await exchange.ask(...turn, ...runs, ...prefetch);
    held = jobs.flatMap((id, at) => (at % 8 === 0 ? [[id, String(jobs[at + 1])]] : []));
    if (failed.length > 0) await pause(3 * RETRY_MS);
  } while (held.length + failed.length > 0);
}
