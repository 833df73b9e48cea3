/** `checkFaults` with real database clients: each finds a repeated credit, and passes its corrected twin. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { PGlite } from "@electric-sql/pglite";
import { drizzle as drizzlePg } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import { drizzle } from "drizzle-orm/pglite";
import { Client, Pool } from "pg";
import { defineQueue } from "../../../../dist/esm/index.js";
import { checkFaults } from "../../../../dist/esm/integrations/testing/index.js";

const bank = defineQueue("bank", { jobs: { credit: {} } });
const seen = pgTable("seen", { id: text().primaryKey() });
const credits = pgTable("credits", { id: text() });

const pglite = new PGlite();
// With one connection, a leak would stop the next query.
const pool = new Pool({ connectionString: process.env.POSTGRES_URL, max: 1 });
const client = new Client({ connectionString: process.env.POSTGRES_URL });
await client.connect();
after(() => Promise.all([pglite.close(), pool.end(), client.end()]));
for (const db of [pglite, pool]) {
  await db.query("CREATE TABLE IF NOT EXISTS seen (id text PRIMARY KEY)");
  await db.query("CREATE TABLE IF NOT EXISTS credits (id text)");
}

const withDrizzle = (open) => async (db, id, isGuarded) => {
  await open(db).select().from(seen);
  await open(db).transaction(async (tx) => {
    const fresh = await tx.insert(seen).values({ id }).onConflictDoNothing().returning();
    if (!isGuarded || fresh.length > 0) await tx.insert(credits).values({ id });
  });
};

async function withBuilders(db, id, isGuarded) {
  if (isGuarded && (await db.select().from(credits).limit(1)).length > 0) return;
  await db.insert(credits).values({ id }).returning();
}

async function withClient(db, id, isGuarded) {
  try {
    await db.query("BEGIN");
    const { rowCount } = await db.query("INSERT INTO seen VALUES ($1) ON CONFLICT DO NOTHING", [id]);
    if (!isGuarded || rowCount > 0) await db.query("INSERT INTO credits VALUES ($1)", [id]);
    await db.query("COMMIT");
  } catch (error) {
    await db.query("ROLLBACK");
    throw error;
  }
}

async function withPool(db, id, isGuarded) {
  const connection = await db.connect();
  await withClient(connection, id, isGuarded).finally(() => connection.release());
}

for (const [name, database, credit, only] of [
  ["PGlite under Drizzle", pglite, withDrizzle(drizzle), "lost-reply at credit/db.transaction"],
  ["a pg client", client, withClient, "lost-reply at credit/db.query#3"],
  ["a pg pool", pool, withPool, "lost-reply at credit/db.connect.query#3"],
  ["a pg pool under Drizzle", pool, withDrizzle(drizzlePg), "lost-reply at credit/db.connect.query#3"],
  ["a wrapped Drizzle", pool, withBuilders, "lost-reply at credit/orm.insert.values"],
]) {
  const scenario =
    (isGuarded) =>
    async (world, { service }) => {
      await database.query("TRUNCATE seen, credits");
      const db = credit === withBuilders ? service("orm", drizzlePg(database)) : service("db", database);
      world.worker(bank, bank.handlers({ credit: (job) => credit(db, job.id, isGuarded) }));
      await world.queue(bank).add("credit", {});
      await world.drain();
      assert.equal((await database.query("SELECT * FROM credits")).rows.length, 1);
    };
  test(name, async () => {
    await assert.rejects(checkFaults(scenario(false), { patience: "20s" }), { details: { only } });
    await checkFaults(scenario(true), { patience: "20s" });
  });
}
