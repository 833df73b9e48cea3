/**
 * The outbox beside pg-boss and graphile-worker on one PostgreSQL server with default settings.
 *
 * Usage: node bench/suite/outbox.mjs [jobs]. Throughput drains a committed backlog with no-op handlers. Latency runs
 * from sending COMMIT to the start of the handler, one job at a time. Heap is sampled after full collections in a
 * separate, untimed run.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import graphile from "graphile-worker";
import pg from "pg";
import PgBoss from "pg-boss";
import { Worker } from "../../dist/index.js";
import { Outbox, OutboxRelay, outboxMigration } from "../../dist/integrations/outbox/index.js";
import { startPostgres } from "../../scripts/server/start-postgres.mjs";
import { startBenchServer } from "../bench-server.mjs";

const JOBS = Number(process.argv[2] ?? 10_000);
const CONCURRENCY = 10;
const LATENCY_MS = 3000;
const DATA = { to: "ada@example.com" };

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc");
const postgres = await startPostgres();
const valkey = await startBenchServer();
const connectionString = postgres.url;
const connection = valkey.url;
const pool = new pg.Pool({ connectionString }).on("error", () => undefined);
const client = await pool.connect();

async function fillOutbox(queue, count, data = DATA) {
  await new Outbox(queue).add(client, "job", data);
  await client.query(
    `INSERT INTO echomq_outbox (queue, options, payload)
     SELECT queue, options, payload FROM echomq_outbox, generate_series(2, $1)`,
    [count],
  );
}

function echomq() {
  const outbox = new Outbox("bench");
  return {
    name: "EchoMQ relay and worker",
    fill: () => fillOutbox("bench", JOBS),
    add: () => outbox.add(client, "job", DATA),
    start(handler) {
      const relay = new OutboxRelay({ database: pool, connection });
      const worker = new Worker("bench", handler, { connection, concurrency: CONCURRENCY });
      return () => Promise.all([relay.close(), worker.close()]);
    },
  };
}

async function pgBoss() {
  const boss = await new PgBoss({ connectionString }).start();
  await boss.createQueue("bench");
  return {
    name: "pg-boss 10 (batches of 1,000, fastest polling)",
    fill: () => boss.insert(Array.from({ length: JOBS }, () => ({ name: "bench", data: DATA }))),
    add: () => boss.send("bench", DATA, { db: { executeSql: (text, values) => client.query(text, values) } }),
    async start(handler) {
      const options = { batchSize: 1000, pollingIntervalSeconds: 0.5 };
      for (let n = 0; n < CONCURRENCY; n++) await boss.work("bench", options, async (jobs) => jobs.forEach(handler));
      return () => boss.stop();
    },
  };
}

async function graphileWorker() {
  const options = { connectionString, logger: new graphile.Logger(() => () => undefined), noHandleSignals: true };
  await graphile.runMigrations(options);
  const add = (count) =>
    client.query("SELECT graphile_worker.add_job('job', $1) FROM generate_series(1, $2)", [DATA, count]);
  return {
    name: "graphile-worker 0.16",
    fill: () => add(JOBS),
    add: () => add(1),
    async start(job) {
      const runner = await graphile.run({ ...options, concurrency: CONCURRENCY, taskList: { job } });
      return () => runner.stop();
    },
  };
}

const rate = (count, since) => Math.round((count * 1000) / (performance.now() - since));

async function endToEnd(system) {
  let onJob;
  const handled = (count) =>
    new Promise((resolve) => {
      let left = count;
      onJob = () => --left === 0 && resolve(performance.now());
    });
  await system.fill();
  await client.query("ANALYZE");
  const drained = handled(JOBS);
  const startedAt = performance.now();
  const stop = await system.start(() => void onJob());
  await drained;
  const perSecond = rate(JOBS, startedAt);
  const latencies = [];
  for (const until = performance.now() + LATENCY_MS; performance.now() < until; ) {
    await sleep(10 + Math.random() * 20);
    const started = handled(1);
    await client.query("BEGIN");
    await system.add();
    const committedAt = performance.now();
    await client.query("COMMIT");
    latencies.push((await started) - committedAt);
  }
  await stop();
  const median = latencies.sort((a, b) => a - b)[latencies.length >> 1];
  return [system.name, JOBS, perSecond, `${median.toFixed(1)} (${latencies.length} samples)`, ""];
}

async function relayAll(count, data, onBatch) {
  await fillOutbox("unconsumed", count, data);
  const startedAt = performance.now();
  const relay = new OutboxRelay({ database: pool, connection });
  let left = count;
  await new Promise((resolve) => {
    relay.on("relayed", (rows) => {
      left -= rows;
      onBatch?.();
      if (left === 0) resolve();
    });
  });
  const perSecond = rate(count, startedAt);
  await relay.close();
  return perSecond;
}

async function relayOnly(count, data = DATA) {
  let heap = 0;
  await relayAll(count, data, () => {
    collectGarbage();
    heap = Math.max(heap, process.memoryUsage().heapUsed);
  });
  const name = `EchoMQ relay only, ${JSON.stringify(data).length}-byte payloads`;
  return [name, count, await relayAll(count, data), "", (heap / 2 ** 20).toFixed(1)];
}

try {
  await client.query(outboxMigration("postgres"));
  const { rows } = await client.query("SHOW server_version");
  const version = rows[0].server_version.split(" ")[0];
  console.log(`PostgreSQL ${version} with default settings, empty handlers, concurrency ${CONCURRENCY}, one run.\n`);
  const print = (cells) => console.log(`| ${cells.join(" | ")} |`);
  print(["System", "Backlog", "Jobs/s", "Median commit to handler (ms)", "Peak live heap (MiB)"]);
  print(["---", "---:", "---:", "---:", "---:"]);
  for (const count of [JOBS, JOBS * 10]) print(await relayOnly(count));
  print(await relayOnly(JOBS, { text: "x".repeat(1013) }));
  for (const open of [echomq, pgBoss, graphileWorker]) print(await endToEnd(await open()));
} finally {
  client.release();
  await pool.end();
  await Promise.all([postgres.stop(), valkey.stop()]);
}
