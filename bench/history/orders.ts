/** The rate of the suite `workflow`'s long order with history in PostgreSQL, beside DBOS on the same database. */

import assert from "node:assert/strict";
import { startBenchServer } from "../bench-server.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median } from "../steps/table.mjs";
import type { Database } from "./databases.ts";

type Remote = Awaited<ReturnType<typeof startRemote>>;

/** Both systems sync each write. A rewrite of the log would fork in the turn of either. */
const VALKEY_FLAGS = ["--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"];
const POOL_SIZE = 10;

/** Returns the median orders a second of EchoMQ and of DBOS. */
export async function orderRates(postgres: Database, { orders = 0, rounds = 0 }): Promise<number[]> {
  await using stack = new AsyncDisposableStack();
  const valkey = stack.adopt(await startBenchServer(VALKEY_FLAGS), (server) => server.stop());
  const options = { postgresUrl: postgres.url, valkeyUrl: valkey.url, poolSize: POOL_SIZE };
  const { hostname, username } = new URL(postgres.url);
  const env = { PGHOST: decodeURIComponent(hostname), PGUSER: username };
  const countRows = async () =>
    Number((await postgres.query("SELECT count(*) FROM echomq_history WHERE name = 'order'"))[0]?.["count"]);
  const before = await countRows();
  await postgres.query(`DROP SCHEMA IF EXISTS dbos_${POOL_SIZE} CASCADE`);
  const systems: Remote[] = [];
  for (const name of ["echomq-history", "dbos"])
    systems.push(stack.adopt(await startRemote(`system/${name}.mjs`, options, { env }), (remote) => remote.stop()));
  const rate = async ({ call }: Remote) =>
    ((await call("costPerWorkflow", { name: "order", count: orders })) as { perSecond: number }).perSecond;
  await takeTurns(systems, rate, 1);
  // The planner needs statistics for DBOS's tables, which were empty before the warm-up.
  const tables = await postgres.query(`SELECT tablename FROM pg_tables WHERE schemaname = 'dbos_${POOL_SIZE}'`);
  await postgres.query(`ANALYZE ${tables.map(({ tablename }) => `dbos_${POOL_SIZE}.${String(tablename)}`).join()}`);
  const rates = (await takeTurns(systems, rate, rounds)) as number[][];
  assert.equal((await countRows()) - before, orders * (rounds + 1), "rows of orders");
  return rates.map(median);
}
