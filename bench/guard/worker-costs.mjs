/**
 * Counts what the job of defined-job.mjs costs the server when real workers run it, adds included.
 *
 * Timing decides how many jobs share a call. So the producer and the workers first run on the embedded engine under
 * virtual time, and the calls that they made are then sent to a server, one by one.
 */

import { defineQueue, Queue, typed, Worker } from "../../dist/index.js";
import { createTestPorts, EmbeddedEngine } from "../../dist/integrations/testing/index.js";
import { SCRIPTS } from "../../dist/storage/valkey/scripts.generated.js";
import { definedQueue } from "../defined-job.mjs";
import { JOB_NAME } from "../rows.mjs";
import { DATA } from "../work/ordinary.mjs";
import { perJob, withCountingServer } from "./counting-server.mjs";

const QUEUE = "mail";
const BULK = 500;

/** 400 jobs a second. The virtual clock counts whole ms. */
const ARRIVAL_GAPS_MS = [2, 3];

const TICK_MS = 10;
const TICKS_MAX = 10_000;

/** `handlerMs` is the handlers' mean time. The warm-up lets prefetch reach its full size. */
const USUAL = { workers: 2, concurrency: 20, handlerMs: 20, tenants: 100, warmUp: 300, jobs: 600 };
const ALONE = { isAlone: true, jobs: 200 };

export const WORKER_ROWS = {
  "workers-backlog": {},
  "workers-alone": ALONE,
  "workers-slow-200-slots": { handlerMs: 200, concurrency: 200, warmUp: 600, jobs: 1200 },
  "workers-slow-20-slots": { handlerMs: 200 },
  "workers-limited-lanes": { limits: { lanes: { concurrency: 5 } }, warmUp: 50, jobs: 400 },
  "workers-alone-on-10": { ...ALONE, workers: 10 },
  "workers-awaited": { ...ALONE, isAwaited: true, warmUp: 50, jobs: 100 },
  // Valgrind would take minutes.
  "workers-10000-lanes": { tenants: 10_000, jobs: 20_000, countsInstructions: false },
};

/** Returns the figures of the named rows by baseline key. Every figure is for Lua. */
export async function workerCosts(names, { countsInstructions, rows = WORKER_ROWS }) {
  const waiting = [];
  for (const name of names) {
    const row = { ...USUAL, ...rows[name] };
    waiting.push({ name, row, recording: await recordCalls(row) });
  }
  const figures = new Map(names.map((name) => [name, {}]));
  const replayWaiting = async () => {
    while (waiting.length > 0) {
      const { name, row, recording } = waiting.shift();
      const settings = { column: "lua", countsInstructions: countsInstructions && (row.countsInstructions ?? true) };
      const counts = await withCountingServer(settings, (server) => replay(server, recording, row));
      figures.set(name, perJob(name, counts, row.jobs));
    }
  };
  // A server under Valgrind uses one core, so two run at a time.
  await Promise.all([replayWaiting(), replayWaiting()]);
  return Object.assign({}, ...figures.values());
}

async function replay({ exchange, count }, { warmUp, measured }, row) {
  const send = async (calls) => {
    for (const { command, keys, args, parts } of calls)
      await exchange.ask(...(parts ?? ["EVALSHA", SCRIPTS[command].sha, String(keys.length), ...keys, ...args]));
  };
  for (const command of new Set([...warmUp, ...measured].flatMap((call) => call.command ?? [])))
    await exchange.ask("SCRIPT", "LOAD", SCRIPTS[command].text);
  await send(warmUp);
  const counts = await count(() => send(measured));
  const completed = Number(await exchange.ask("HGET", `emq:{${QUEUE}}:metrics:completed`, "count"));
  if (completed !== row.warmUp + row.jobs) throw new Error(`The server completed only ${completed} of the jobs.`);
  return { ...counts, calls: measured.length };
}

/** Runs a row, and returns the calls of its warm-up and of its measured part. */
async function recordCalls(row) {
  const ports = createTestPorts();
  const store = new EmbeddedEngine({ ports });
  const calls = [];
  const open = () => ({ connection: asServer(store, calls) });
  const pause = sharedTimers(ports.clock);
  const definition = definedQueue({ defineQueue, typed }, QUEUE);
  const queue = new Queue(definition, { ...open(), node: 1 });
  const handler = () => pause(Math.round((0.5 + ports.random()) * row.handlerMs)).then(() => ({ ok: true }));
  const handlers = definition.handlers({ [JOB_NAME]: handler });
  const progress = { added: 0, completed: 0 };
  const startWorker = () =>
    new Worker(definition, handlers, { ...open(), concurrency: row.concurrency }).on("completed", () => {
      progress.completed += 1;
    });
  const nextData = () => ({ tenant: `t${progress.added % row.tenants}`, user: progress.added++, ...DATA });
  const run = async (jobs) => {
    const total = progress.added + jobs;
    const adding = (row.isAlone ? addSingly : addBacklog)({ queue, nextData, pause, row }, jobs);
    for (let ticks = 0; progress.completed < total; ticks++) {
      if (ticks > TICKS_MAX) throw new Error("The workers did not finish.");
      await ports.clock.advance(TICK_MS);
    }
    await adding;
    return calls.splice(0);
  };

  if (row.limits !== undefined) await queue.setLimits(row.limits);
  const workers = Array.from({ length: row.workers }, startWorker);
  const recording = { warmUp: await run(row.warmUp), measured: await run(row.jobs) };
  await Promise.all([queue.close(), ...workers.map((worker) => worker.close()), ports.clock.advance(TICK_MS)]);
  await store.close();
  return recording;
}

/** Returns a function that waits. Waits that end in the same ms end together, as in one turn of the event loop. */
function sharedTimers(clock) {
  const timers = new Map();
  return (ms) => {
    const dueAt = clock.now() + ms;
    if (!timers.has(dueAt)) timers.set(dueAt, new Promise((resolve) => clock.after(ms, resolve)));
    return timers.get(dueAt);
  };
}

async function addBacklog({ queue, nextData }, jobs) {
  for (let left = jobs; left > 0; left -= BULK)
    await queue.addBulk(Array.from({ length: Math.min(left, BULK) }, () => ({ name: JOB_NAME, data: nextData() })));
}

async function addSingly({ queue, nextData, pause, row }, jobs) {
  const adds = [];
  for (let at = 0; at < jobs; at++) {
    adds.push(row.isAwaited ? queue.addAndWait(JOB_NAME, nextData()) : queue.add(JOB_NAME, nextData()));
    await pause(ARRIVAL_GAPS_MS[at % ARRIVAL_GAPS_MS.length]);
  }
  await Promise.all(adds);
}

/** Returns the engine of one process, which takes `store` for a server and appends its calls to `calls`. */
function asServer(store, calls) {
  return {
    kind: "valkey",
    state: "ready",
    wireVersion: store.wireVersion,
    ports: store.ports,
    ready: async () => {},
    onState: () => () => {},
    close: async () => {},
    subscribe: (...args) => store.subscribe(...args),
    act(command, keys, args) {
      calls.push({ command, keys, args: [...args] });
      return store.act(command, keys, args);
    },
    command(parts) {
      calls.push({ parts });
      return store.command(parts);
    },
    listenForWake(key, listener) {
      const onToken = () => {
        calls.push({ parts: ["LPOP", key] });
        listener.onToken();
      };
      const handle = store.listenForWake(key, { onToken, onLost: () => listener.onLost() });
      return { isConnected: true, arm: () => handle.arm(), disarm: () => handle.disarm(), close: () => handle.close() };
    },
  };
}
