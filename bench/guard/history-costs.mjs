/**
 * Counts what a job of 1 KB costs the server from its add to its end, with lasting history off and on. With history on,
 * that includes the archiver's calls. The client runs under virtual time, as in workflow-costs.mjs.
 */

import { SnapshotCommands } from "../../dist/features/history/snapshot-commands.js";
import { Queue, Worker } from "../../dist/index.js";
import { perJob, withCountingServer } from "./counting-server.mjs";
import { LockstepEngine } from "./workflow-costs.mjs";

const DATA = { text: "x".repeat(1000) };
const STEPS = 10;

const HANDLERS = {
  completes: () => ({ ok: true }),
  dies: () => Promise.reject(new Error("No carrier")),
  async steps(_, { step }) {
    for (let at = 0; at < STEPS; at++) await step.run(`step-${at}`, () => at);
  },
};

/** `together` jobs are added in one call, and as many run at once. */
const WORK = {
  batches: { name: "completes", together: 50, jobs: 500 },
  alone: { name: "completes", together: 1, jobs: 100 },
  dies: { name: "dies", together: 1, jobs: 100 },
  "ten-steps": { name: "steps", together: 1, jobs: 50 },
};

export const HISTORY_ROWS = Object.fromEntries(
  Object.entries(WORK).flatMap(([name, work]) => [
    [`history-off-${name}`, work],
    [`history-on-${name}`, { ...work, isRecorded: true }],
  ]),
);

/** Long enough that no heartbeat or sweep falls in a counted phase. */
const WORKER_OPTIONS = { lease: "10m", heartbeatInterval: "1m", attempts: 1 };
const LOGGER = { debug() {}, info() {}, warn() {}, error() {} };

/** Returns the figures of the named rows by baseline key. Every figure is for Lua. */
export async function historyCosts(names, { countsInstructions }) {
  if (names.length === 0) return {};
  return await withCountingServer({ column: "lua", countsInstructions }, async ({ exchange, count }) => {
    const engine = new LockstepEngine(exchange);
    await engine.load("SWEEP");
    const figures = {};
    for (const name of names) {
      const row = HISTORY_ROWS[name];
      const { run, close } = await engine.drive(open(engine, name, row));
      await engine.drive(run(2 * row.together));
      engine.tally = { calls: 0, emptyPolls: 0 };
      const counts = await count(() => engine.drive(run(row.jobs)));
      Object.assign(
        figures,
        perJob(name, { ...counts, commands: counts.commands - engine.tally.emptyPolls }, row.jobs),
      );
      await engine.drive(close());
      await exchange.ask("FLUSHALL", "SYNC");
    }
    return figures;
  });
}

async function open(connection, queueName, { name, together, isRecorded }) {
  const snapshots = new SnapshotCommands(connection, queueName);
  if (isRecorded) await snapshots.declare({ ageMs: Infinity, isRequired: true, maxBacklogBytes: 2 ** 30 });
  const options = { connection, logger: LOGGER };
  const queue = new Queue(queueName, { ...options, node: 1 });
  const worker = new Worker(queueName, HANDLERS, { ...options, ...WORKER_OPTIONS, concurrency: together });
  let onEnd;
  worker.on("completed", () => onEnd()).on("failed", () => onEnd());
  const run = async (jobs) => {
    for (let added = 0; added < jobs; added += together) {
      const { promise, resolve } = Promise.withResolvers();
      let left = together;
      onEnd = () => --left === 0 && resolve();
      await queue.addBulk(Array.from({ length: together }, () => ({ name, data: DATA })));
      await promise;
    }
    if (isRecorded) await archive(snapshots, jobs);
  };
  return { run, close: () => Promise.all([queue.close(), worker.close()]) };
}

/** Makes the calls of one round of an archiver. */
async function archive(snapshots, jobs) {
  const { waitingCount } = await snapshots.status();
  if (waitingCount !== jobs) throw new Error(`${jobs} endings have left ${waitingCount} snapshots.`);
  await snapshots.lead("bench", 5000);
  for (let left = jobs; left > 0;) {
    const page = await snapshots.readAfter();
    await snapshots.noteSaved(page.at(-1).sequence);
    await snapshots.drop(page);
    left -= page.length;
  }
}
