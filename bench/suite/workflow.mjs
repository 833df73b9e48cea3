/** A whole workflow, from its start to its result, beside DBOS: `npm run bench -- workflow [--quick]`. */

import { parseArgs } from "node:util";
import pg from "pg";
import { startPostgres } from "../../scripts/server/start-postgres.mjs";
import { startBenchServer } from "../bench-server.mjs";
import { processorUs } from "../meter.mjs";
import { readPackage } from "../runner/peers.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median, table, whole } from "../steps/table.mjs";

const { values } = parseArgs({ options: { quick: { type: "boolean" } } });
const ROUNDS = values.quick ? 1 : 3;
const LOAD = { steps: 5, atOnce: 20, workflows: values.quick ? 40 : 600 };

const FIGURES = {
  totalUs: "CPU per workflow, µs",
  serverUs: "Of that, in the server",
  perSecond: "Workflows per second",
};

/** Returns the CPU time of each of a server's processes. PostgreSQL has one for each connection. */
async function timesOf(listPids) {
  return new Map((await listPids()).map((pid) => [pid, processorUs(pid) ?? 0]));
}

async function measure({ remote, listPids }) {
  const before = await timesOf(listPids);
  const { clientUs, perSecond } = await remote.call("costPerWorkflow", LOAD);
  const used = [...(await timesOf(listPids))].map(([pid, us]) => Math.max(0, us - (before.get(pid) ?? 0)));
  const serverUs = used.reduce((sum, us) => sum + us, 0) / LOAD.workflows;
  return { totalUs: serverUs + clientUs, serverUs, perSecond };
}

const stops = [];

function started(resource) {
  stops.unshift(resource.stop);
  return resource;
}

try {
  const postgres = started(await startPostgres());
  const valkey = started(await startBenchServer(["--appendonly", "yes", "--appendfsync", "no"]));
  const admin = new pg.Client(postgres.url);
  await admin.connect();
  stops.unshift(() => admin.end());
  for (const name of ["fsync", "synchronous_commit"]) await admin.query(`ALTER SYSTEM SET ${name} = off`);
  await admin.query("SELECT pg_reload_conf()");
  const options = { postgresUrl: postgres.url, valkeyUrl: valkey.url, concurrency: LOAD.atOnce, poolSize: 10 };
  const env = { PGHOST: admin.host, PGUSER: admin.user };
  const start = async (file) => started(await startRemote(`system/${file}.mjs`, options, { env }));
  const backends = async () => (await admin.query("SELECT pid FROM pg_stat_activity")).rows.map(({ pid }) => pid);
  const systems = [
    { remote: await start("echomq-defined"), listPids: () => [valkey.pid] },
    { remote: await start("dbos"), listPids: backends },
  ];
  await takeTurns(systems, measure, 1);
  // The planner needs statistics for tables that were empty before the warm-up.
  await admin.query("ANALYZE");
  const results = await takeTurns(systems, measure, ROUNDS);
  const rows = Object.entries(FIGURES).map(([figure, title]) => [
    title,
    ...results.map((rounds) => whole(median(rounds.map((round) => round[figure])))),
  ]);
  const [{ server_version: version }] = (await admin.query("SHOW server_version")).rows;
  const dbos = `DBOS ${readPackage(".").dependencies["@dbos-inc/dbos-sdk"]} on PostgreSQL ${version.split(" ")[0]}`;
  console.log(`Workflows of ${LOAD.steps} empty steps, ${LOAD.atOnce} at once, in medians of ${ROUNDS} rounds.
CPU is that of the server and of one Node.js process, which starts each workflow, runs it and awaits its result.
EchoMQ uses Lua and a definition. ${dbos} calls workflows directly, without a queue.
Both servers write their logs without syncing. DBOS keeps each workflow's history, and EchoMQ uses its defaults.

${table(["Measure", "EchoMQ", "DBOS"], rows)}`);
} finally {
  for (const stop of stops) await stop();
}
