/**
 * The CPU time and rate of the long order with history on, beside DBOS, so that both keep a record in PostgreSQL:
 * `npm run bench -- orders [--rounds N] [--quick]`.
 */

import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Client } from "pg";
import { startPostgres } from "../../tools/server/start-postgres.ts";
import { startBenchServer } from "../bench-server.mjs";
import { backendsOf, startProcessMeter } from "../meter.mjs";
import { spread } from "../report.ts";
import { roundsOf } from "../runner/options.ts";
import { readPackage } from "../runner/peers.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median, table, whole } from "../steps/table.mjs";
import { AT_ONCE } from "../steps/whole-workflows.mjs";

const { values } = parseArgs({ options: { rounds: { type: "string" }, quick: { type: "boolean" } } });
const ROUNDS = roundsOf({ rounds: values.quick ? undefined : "5", ...values });
const LOAD = { name: "order", count: values.quick ? 20 : 300 };
const WARM_UP_ROUNDS = values.quick ? 1 : 2;

/** DBOS's default. */
const POOL_SIZE = 10;

const ECHOMQ = { file: "echomq-history", records: "echomq_endings WHERE ending = 'completed'" };
const SYSTEMS = [
  { ...ECHOMQ, title: "EchoMQ", valkeyFlags: ["--appendonly", "yes"] },
  { ...ECHOMQ, title: "EchoMQ, syncing every write", valkeyFlags: ["--appendonly", "yes", "--appendfsync", "always"] },
  { title: "DBOS", file: "dbos", records: `dbos_${POOL_SIZE}.workflow_status WHERE status = 'SUCCESS'` },
];

await using stack = new AsyncDisposableStack();
const kept = (resource) => stack.adopt(resource, () => resource.stop());

/** Each system has its own servers, so that none pays for another's polling or vacuuming. */
async function start({ file, records, valkeyFlags }) {
  const postgres = kept(await startPostgres());
  const valkey = valkeyFlags && kept(await startBenchServer(valkeyFlags));
  const admin = stack.adopt(new Client(postgres.url), (client) => client.end());
  await admin.connect();
  const options = { postgresUrl: postgres.url, valkeyUrl: valkey?.url, poolSize: POOL_SIZE };
  const env = { PGHOST: admin.host, PGUSER: admin.user };
  const remote = kept(await startRemote(`system/${file}.mjs`, options, { env }));
  return { admin, valkey, remote, records, orders: 0 };
}

async function measure(system) {
  const { admin, valkey, remote, records } = system;
  const meters = await Promise.all(
    [() => (valkey ? [valkey.pid] : []), () => backendsOf(admin)].map(startProcessMeter),
  );
  const { clientUs, perSecond } = await remote.call("costPerWorkflow", LOAD);
  const [valkeyUs, postgresUs] = await Promise.all(meters.map(async (read) => (await read()) / LOAD.count));
  system.orders += LOAD.count;
  assert.equal(Number((await admin.query(`SELECT count(*) FROM ${records}`)).rows[0].count), system.orders, records);
  return { totalUs: clientUs + valkeyUs + postgresUs, clientUs, valkeyUs, postgresUs, perSecond };
}

const systems = [];
for (const system of SYSTEMS) systems.push(await start(system));
await takeTurns(systems, measure, WARM_UP_ROUNDS);
// The planner needs statistics for tables that were empty before the warm-up.
for (const { admin } of systems) await admin.query("ANALYZE");
const results = await takeTurns(systems, measure, ROUNDS);
const dbos = results.at(-1);

function leadCells(rounds) {
  const leads = spread(rounds.map(({ totalUs }, at) => dbos[at].totalUs / totalUs));
  return rounds === dbos ? ["", ""] : [leads.median.toFixed(2), `${leads.min.toFixed(2)} to ${leads.max.toFixed(2)}`];
}

const FIGURES = {
  totalUs: "CPU, µs",
  clientUs: "In Node.js",
  valkeyUs: "In Valkey",
  postgresUs: "In PostgreSQL",
  perSecond: "Orders a second",
};
const rows = results.map((rounds, at) => [
  SYSTEMS[at].title,
  ...Object.keys(FIGURES).map((figure) => whole(median(rounds.map((round) => round[figure])))),
  ...leadCells(rounds),
]);
const [{ server_version: version }] = (await systems[0].admin.query("SHOW server_version")).rows;
const peer = `DBOS ${readPackage(".").dependencies["@dbos-inc/dbos-sdk"]}`;

console.log(`An order has four steps of about 3 ms, and waits for a message. EchoMQ has history on, so it and ${peer}
both keep each order with its steps in PostgreSQL ${version.split(" ")[0]}.
The figures are medians of ${ROUNDS} alternating rounds of ${LOAD.count} orders, ${AT_ONCE} at once.
A lead is DBOS's CPU time over EchoMQ's in the same round.

${table(["Per order", ...Object.values(FIGURES), "Lead", "Its range"], rows)}

- One Node.js process starts and runs the orders, and archives EchoMQ's. A round ends when every row is committed.
- Each system has servers of its own, with default settings except \`appendonly yes\`. So DBOS syncs each step to disk,
  while a power failure can lose Valkey's last second. The second row sets \`appendfsync always\`, which prevents that.
- EchoMQ also passes each order through a queue and a lane, and stores two undos. DBOS runs it directly, which is
  faster than through its queues, and keeps a waiting one in memory.`);
