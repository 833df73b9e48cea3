/**
 * What adding a job costs the application's own commits, on one PostgreSQL server with default settings.
 *
 * Usage: node bench/suite/outbox-commits.mjs [seconds]. Each writer repeats BEGIN, one insert, optionally a job, and
 * COMMIT. A relay runs in the same process. `commit_delay` stands in for a slower disk or a synchronous standby.
 */

import pg from "pg";
import { Outbox, OutboxRelay, outboxMigration } from "../../dist/integrations/outbox/index.js";
import { startPostgres } from "../../scripts/server/start-postgres.mjs";
import { startBenchServer } from "../bench-server.mjs";

const SECONDS = Number(process.argv[2] ?? 3);
const WRITERS = 32;
const FLUSH_DELAYS_MS = [0, 2];
const RECIPES = [
  ["No job", undefined],
  ["One job, `notify: false`", { notify: false, relay: { listen: false, pollInterval: 100 } }],
  ["One job, with the trigger", { notify: true, relay: {} }],
];

const postgres = await startPostgres();
const valkey = await startBenchServer();
const pool = new pg.Pool({ connectionString: postgres.url, max: WRITERS + 4 }).on("error", () => undefined);
const writers = await Promise.all(Array.from({ length: WRITERS }, () => pool.connect()));
const outbox = new Outbox("bench");

async function commitFor(seconds, hasJob) {
  const startedAt = performance.now();
  let count = 0;
  const write = async (client) => {
    for (; performance.now() < startedAt + seconds * 1000; count++) {
      await client.query("BEGIN");
      await client.query("INSERT INTO orders VALUES (1)");
      if (hasJob) await outbox.add(client, "receipt", { to: "ada@example.com" });
      await client.query("COMMIT");
    }
  };
  await Promise.all(writers.map(write));
  return Math.round((count * 1000) / (performance.now() - startedAt));
}

async function commitsPerSecond(recipe, delayMs) {
  await pool.query(outboxMigration("postgres", { notify: recipe?.notify ?? false }));
  await pool.query("TRUNCATE orders, echomq_outbox, echomq_outbox_batch");
  const settings = `SET commit_delay = ${delayMs * 1000}; SET commit_siblings = 0`;
  await Promise.all(writers.map((client) => client.query(settings)));
  const relay = recipe && new OutboxRelay({ database: pool, connection: valkey.url, ...recipe.relay });
  await commitFor(SECONDS / 4, recipe !== undefined);
  const rate = await commitFor(SECONDS, recipe !== undefined);
  await relay?.close();
  return rate;
}

try {
  await pool.query("CREATE TABLE orders (n integer)");
  const version = (await pool.query("SHOW server_version")).rows[0].server_version.split(" ")[0];
  console.log(`PostgreSQL ${version}, commits per second of ${WRITERS} writers, one run of ${SECONDS} s.\n`);
  const print = (cells) => console.log(`| ${cells.join(" | ")} |`);
  print(["Transaction", ...FLUSH_DELAYS_MS.map((ms) => (ms === 0 ? "Local disk" : `${ms} ms added to each flush`))]);
  print(["---", ...FLUSH_DELAYS_MS.map(() => "---:")]);
  for (const [name, recipe] of RECIPES) {
    const rates = [];
    for (const delayMs of FLUSH_DELAYS_MS) rates.push(await commitsPerSecond(recipe, delayMs));
    print([name, ...rates]);
  }
} finally {
  for (const client of writers) client.release();
  await pool.end();
  await Promise.all([postgres.stop(), valkey.stop()]);
}
