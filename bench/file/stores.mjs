/**
 * The contenders of the suite `file`. Each opens a folder, and imports its library only then, so that this is timed.
 *
 * `work(handle)` calls `handle` with each job's data, and returns a function that stops the worker. `waiting` counts
 * the jobs that have not started.
 */

import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";

const CONCURRENCY = 10;
const STEPS = ["a", "b", "c", "d", "e"];

async function openEchoMQ(folder, kinds, runSteps) {
  const { defineQueue, Queue, Worker } = await import("../../dist/esm/index.js");
  const connection = `file:${folder}`;
  const definition = defineQueue("bench", kinds);
  const queue = new Queue(definition, { connection });
  return {
    add: (data) => queue.add("job", data),
    addBulk: (all) => queue.addBulk(all.map((data) => ({ name: "job", data }))),
    waiting: async () => (await queue.getOverview()).counts.pending,
    work(handle) {
      const job = ({ data }, context) => runSteps?.(context).then(() => handle(data)) ?? handle(data);
      const worker = new Worker(definition, { job }, { connection, concurrency: CONCURRENCY });
      return () => worker.close();
    },
    close: () => queue.close(),
  };
}

/** The bulk add of a library that has none. */
function inTransaction(db, add) {
  return async (all) => {
    db.exec("BEGIN");
    for (const data of all) await add(data);
    db.exec("COMMIT");
  };
}

export const STORES = {
  EchoMQ: (folder) => openEchoMQ(folder, { jobs: { job: {} } }),

  "EchoMQ workflows": (folder) =>
    openEchoMQ(folder, { workflows: { job: {} } }, async ({ step }) => {
      for (const name of STEPS) await step.run(name, () => nextTurn(name));
    }),

  async plainjob(folder) {
    const { better, defineQueue, defineWorker, JobStatus } = await import("plainjob");
    const { default: Database } = await import("better-sqlite3");
    const logger = { ...console, debug() {}, info() {} };
    const queue = defineQueue({ connection: better(new Database(join(folder, "db"))), logger });
    return {
      add: (data) => queue.add("job", data),
      addBulk: (all) => queue.addMany("job", all),
      waiting: () => queue.countJobs({ status: JobStatus.Pending }),
      work(handle) {
        const create = () => defineWorker("job", (job) => handle(JSON.parse(job.data)), { queue, logger });
        const workers = Array.from({ length: CONCURRENCY }, create);
        const running = workers.map((worker) => worker.start());
        return () => Promise.all([...workers.map((worker) => worker.stop()), ...running]);
      },
      close: () => queue.close(),
    };
  },

  async liteque(folder) {
    const { buildDBClient, Runner, SqliteQueue } = await import("liteque");
    const orm = buildDBClient(join(folder, "db"), { runMigrations: true, walEnabled: true });
    const db = orm.session.client;
    const queue = new SqliteQueue("bench", orm, { defaultJobArgs: { numRetries: 0 }, keepFailedJobs: true });
    const add = (data) => queue.enqueue(data);
    return {
      add,
      addBulk: inTransaction(db, add),
      waiting: async () => (await queue.stats()).pending,
      work(handle) {
        const settings = { concurrency: CONCURRENCY, pollIntervalMs: 10, timeoutSecs: 600 };
        const runner = new Runner(queue, { run: (job) => handle(job.data) }, settings);
        const running = runner.run();
        return () => {
          runner.stop();
          return running;
        };
      },
      close: () => db.close(),
    };
  },

  async OpenWorkflow(folder) {
    const { OpenWorkflow } = await import("openworkflow");
    const { BackendSqlite } = await import("openworkflow/sqlite");
    const backend = BackendSqlite.connect(join(folder, "db"));
    backend.db.exec("PRAGMA synchronous = NORMAL");
    const client = new OpenWorkflow({ backend });
    let onFinished;
    const workflow = client.defineWorkflow({ name: "job" }, async ({ input, step }) => {
      for (const name of STEPS) await step.run({ name }, () => nextTurn(name));
      await onFinished(input);
    });
    const add = (data) => workflow.run(data);
    return {
      add,
      addBulk: inTransaction(backend.db, add),
      waiting: async () => (await backend.countWorkflowRuns()).pending,
      work(handle) {
        onFinished = handle;
        const worker = client.newWorker({ concurrency: CONCURRENCY });
        const stop = new AbortController();
        // Its own loop sleeps whenever all slots are taken, which would measure only the sleep.
        const running = (async () => {
          while (!stop.signal.aborted) await worker.tick().then(nextTurn);
          while (worker.activeExecutions.size > 0) await nextTurn();
        })();
        return () => {
          stop.abort();
          return running;
        };
      },
      close: () => backend.stop(),
    };
  },
};
