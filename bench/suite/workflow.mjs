/**
 * The CPU time of two whole workflows beside DBOS and a BullMQ job, and the round trips of five beside DBOS:
 * `npm run bench -- workflow [--quick]`.
 */

import { parseArgs } from "node:util";
import { Client } from "pg";
import { startPostgres } from "../../tools/server/start-postgres.ts";
import { startBenchServer } from "../bench-server.mjs";
import { backendsOf, startProcessMeter } from "../meter.mjs";
import { roundTripTable } from "../network/round-trips.mjs";
import { readPackage } from "../runner/peers.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median, table, whole } from "../steps/table.mjs";
import { AGENT_STEPS, AT_ONCE } from "../steps/whole-workflows.mjs";

const { values } = parseArgs({ options: { quick: { type: "boolean" } } });
const ROUNDS = values.quick ? 1 : 3;
const WARM_UP_ROUNDS = values.quick ? 1 : 2;
const NETWORK_ROUNDS = values.quick ? 1 : 5;
const LOADS = [
  { name: "order", title: "Long order", count: values.quick ? 20 : 600 },
  { name: "agent", title: "Agent", count: values.quick ? 2 : 20 },
];

const FIGURES = { totalUs: "CPU per workflow, µs", serverUs: "Of that, in the server" };

/** A rewrite of the log would fork in the turn of whichever system happens to run. */
const VALKEY_FLAGS = ["--appendonly", "yes", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0"];

async function measure({ remote, listPids }, load) {
  const readServer = await startProcessMeter(listPids);
  const { clientUs } = await remote.call("costPerWorkflow", load);
  const serverUs = (await readServer()) / load.count;
  return { totalUs: serverUs + clientUs, serverUs };
}

const stops = [];

function started(resource) {
  stops.unshift(resource.stop);
  return resource;
}

try {
  const postgres = started(await startPostgres());
  const valkey = started(await startBenchServer(VALKEY_FLAGS));
  const admin = new Client(postgres.url);
  await admin.connect();
  stops.unshift(() => admin.end());
  for (const name of ["fsync", "synchronous_commit"]) await admin.query(`ALTER SYSTEM SET ${name} = off`);
  await admin.query("SELECT pg_reload_conf()");
  const options = { postgresUrl: postgres.url, valkeyUrl: valkey.url, poolSize: 10 };
  const env = { PGHOST: admin.host, PGUSER: admin.user };
  const start = async (file) => started(await startRemote(`system/${file}.mjs`, options, { env }));
  const systems = [
    { remote: await start("echomq-defined"), listPids: () => [valkey.pid] },
    { remote: await start("dbos"), listPids: () => backendsOf(admin) },
    { remote: await start("bullmq"), listPids: () => [valkey.pid] },
  ];
  const rows = [];
  for (const load of LOADS) {
    await takeTurns(systems, (system) => measure(system, load), WARM_UP_ROUNDS);
    // The planner needs statistics for tables that were empty before the warm-up.
    await admin.query("ANALYZE");
    const results = await takeTurns(systems, (system) => measure(system, load), ROUNDS);
    for (const [figure, title] of Object.entries(FIGURES))
      rows.push([load.title, title, ...results.map((rounds) => whole(median(rounds.map((round) => round[figure]))))]);
  }
  const [{ server_version: version }] = (await admin.query("SHOW server_version")).rows;
  const dbos = `DBOS ${readPackage(".").dependencies["@dbos-inc/dbos-sdk"]} on PostgreSQL ${version.split(" ")[0]}`;
  console.log(`The long order has a lane, four steps, two undos, a commit, a wait and its message.
The agent has ${AGENT_STEPS} steps with results of 4 kB.
Steps take about 3 ms, ${AT_ONCE} workflows run at once, and the figures are medians of ${ROUNDS} rounds.

${table(["Workflow", "Measure", "EchoMQ", "DBOS", "BullMQ by hand"], rows, 2)}

- CPU is that of the server and of one Node.js process, which starts and runs the workflows. Both servers write their
  logs without syncing.
- EchoMQ uses Lua and a definition, without history. The others have no undos or lanes.
- ${dbos} starts workflows without a queue, and keeps those that wait in memory.
- The BullMQ job stores its results with \`updateData\`, and waits as a delayed job.`);
  console.log(`\n${await roundTripTable({ ...options, rounds: NETWORK_ROUNDS }, started)}`);
} finally {
  for (const stop of stops) await stop();
}
