/**
 * The same operations in each database library. `entries` accepts an ID twice, and `users` does not.
 *
 * - `open` returns the client and a function that closes it.
 * - `has` and `add` read and write one entry, `addAll` writes several atomically, and `addUser` ignores a known ID.
 * - `tour` uses what is special about the library, such as fragments and subqueries, and returns what it has read.
 */

import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient } from "@prisma/client";
import { sql as drizzleSql, eq, inArray } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import { Redis } from "ioredis";
import knex from "knex";
import { Kysely, sql as kyselySql, PostgresDialect } from "kysely";
import { Pool } from "pg";
import postgres from "postgres";

const { POSTGRES_URL, VALKEY_PORT } = process.env;
// Without an address, a client would connect to its default port, and the tests delete data.
if (!POSTGRES_URL || !(Number(VALKEY_PORT) > 0)) throw new Error("Set POSTGRES_URL and VALKEY_PORT to test servers");
const valkey = { host: "127.0.0.1", port: Number(VALKEY_PORT) };
const socketFolder = decodeURIComponent(new URL(POSTGRES_URL).hostname);
const entries = pgTable("entries", { id: text() });
const users = pgTable("users", { id: text().primaryKey() });

// With two connections, a leak soon stops the next query.
const openPool = () => new Pool({ connectionString: POSTGRES_URL, max: 2 });
const closedBy = (client, close) => ({ client, close: () => close(client) });

/** Reads and empties the data without the library under test. */
export async function openStore(library) {
  if (library === "ioredis") {
    const redis = new Redis(valkey);
    return {
      ids: async () => [...(await redis.lrange("entries", 0, -1)), ...(await redis.smembers("users"))].sort(),
      clear: () => redis.del("entries", "users"),
      close: () => redis.quit(),
    };
  }
  const pool = openPool();
  await pool.query("CREATE UNLOGGED TABLE IF NOT EXISTS entries (id text)");
  await pool.query("CREATE UNLOGGED TABLE IF NOT EXISTS users (id text PRIMARY KEY)");
  return {
    ids: async () => (await pool.query("TABLE entries UNION ALL TABLE users ORDER BY id")).rows.map(({ id }) => id),
    clear: () => pool.query("DELETE FROM entries; DELETE FROM users"),
    close: () => pool.end(),
  };
}

export const LIBRARIES = {
  Prisma: {
    open: () =>
      closedBy(new PrismaClient({ adapter: new PrismaPg({ connectionString: POSTGRES_URL }) }), (db) =>
        db.$disconnect(),
      ),
    has: async (db, id) => (await db.entries.findFirst({ where: { id } })) !== null,
    add: (db, id) => db.entries.create({ data: { id } }),
    addAll: (db, ids) => db.$transaction(ids.map((id) => db.entries.create({ data: { id } }))),
    addUser: (db, id) => db.users.createMany({ data: [{ id }], skipDuplicates: true }),
    async tour(db) {
      const batch = await db.$transaction([db.entries.create({ data: { id: "a" } }), db.entries.count()]);
      await db.$transaction((tx) => tx.entries.create({ data: { id: "b" } }));
      db.entries.create({ data: { id: "never awaited" } });
      const once = db.$executeRaw`INSERT INTO entries VALUES (${"c"})`;
      return [batch, await once, await once, await db.$extends({}).entries.findMany({ orderBy: { id: "asc" } })];
    },
  },

  Drizzle: {
    open: () => closedBy(drizzle(openPool()), (db) => db.$client.end()),
    has: async (db, id) => (await db.select().from(entries).where(eq(entries.id, id))).length > 0,
    add: (db, id) => db.insert(entries).values({ id }).execute(),
    addAll: (db, ids) =>
      db.transaction(async (tx) => {
        for (const id of ids) await tx.insert(entries).values({ id });
      }),
    addUser: (db, id) => db.insert(users).values({ id }).onConflictDoNothing(),
    async tour(db) {
      const added = await db.insert(entries).values({ id: "a" }).returning();
      const inner = db.select().from(entries).as("inner");
      const prepared = db
        .insert(entries)
        .values({ id: drizzleSql.placeholder("id") })
        .prepare("add");
      await prepared.execute({ id: "b" });
      const known = await db
        .select()
        .from(entries)
        .where(inArray(entries.id, db.select().from(entries)));
      return [added, known, await db.select().from(inner).where(eq(inner.id, "b"))];
    },
  },

  Knex: {
    open: () =>
      closedBy(knex({ client: "pg", connection: POSTGRES_URL, pool: { min: 0, max: 2 } }), (db) => db.destroy()),
    has: async (db, id) => (await db("entries").where({ id }).first()) !== undefined,
    add: (db, id) => db("entries").insert({ id }),
    addAll: (db, ids) =>
      db.transaction(async (trx) => {
        for (const id of ids) await trx("entries").insert({ id });
      }),
    addUser: (db, id) => db("users").insert({ id }).onConflict().ignore(),
    async tour(db) {
      const twice = db("entries").insert({ id: db.raw("lower(?)", ["A"]) });
      await twice;
      await twice;
      const trx = await db.transaction();
      try {
        await trx("entries").insert({ id: db.raw("?", ["b"]) });
        await trx.commit();
      } catch (error) {
        await trx.rollback();
        throw error;
      }
      const known = db("entries").whereIn("id", db("entries").select("id"));
      known.whereNot("id", "b");
      return [known.toQuery(), await known.clone().count(), await known];
    },
  },

  Kysely: {
    open: () => closedBy(new Kysely({ dialect: new PostgresDialect({ pool: openPool() }) }), (db) => db.destroy()),
    has: async (db, id) => (await db.selectFrom("entries").select("id").where("id", "=", id).execute()).length > 0,
    add: (db, id) => db.insertInto("entries").values({ id }).execute(),
    addAll: (db, ids) =>
      db.transaction().execute(async (trx) => {
        for (const id of ids) await trx.insertInto("entries").values({ id }).execute();
      }),
    addUser: (db, id) =>
      db
        .insertInto("users")
        .values({ id })
        .onConflict((conflict) => conflict.doNothing())
        .execute(),
    async tour(db) {
      await kyselySql`INSERT INTO entries VALUES (${"a"})`.execute(db);
      const trx = await db.startTransaction().execute();
      await trx.rollback().execute();
      const known = db.selectFrom("entries").where("id", "in", db.selectFrom("entries").select("id"));
      return await known.select(db.fn.countAll().as("count")).executeTakeFirstOrThrow();
    },
  },

  "postgres.js": {
    open: () =>
      closedBy(postgres({ host: socketFolder, user: "postgres", database: "postgres", max: 2 }), (sql) => sql.end()),
    has: async (sql, id) => (await sql`SELECT FROM entries WHERE id = ${id}`).count > 0,
    add: (sql, id) => sql`INSERT INTO entries ${sql({ id })}`,
    addAll: (sql, ids) => sql.begin((tx) => ids.map((id) => tx`INSERT INTO entries ${sql({ id })}`)),
    addUser: (sql, id) => sql`INSERT INTO users VALUES (${id}) ON CONFLICT DO NOTHING`,
    async tour(sql) {
      await sql.batch([sql`INSERT INTO entries VALUES ('a')`, sql`INSERT INTO entries VALUES ('b')`]);
      const reserved = await sql.reserve();
      await reserved`INSERT INTO ${sql("entries")} VALUES ('c')`.finally(() => reserved.release());
      const pages = [];
      for await (const page of sql`SELECT id FROM entries ORDER BY id`.cursor(2)) pages.push([...page]);
      return [pages, [...(await sql`SELECT id FROM entries ${sql`WHERE id = ${"b"}`}`.values())]];
    },
  },

  pg: {
    open: () => closedBy(openPool(), (pool) => pool.end()),
    has: async (pool, id) => (await pool.query("SELECT FROM entries WHERE id = $1", [id])).rowCount > 0,
    add: (pool, id) => pool.query("INSERT INTO entries VALUES ($1)", [id]),
    async addAll(pool, ids) {
      const client = await pool.connect();
      try {
        await client.query("BEGIN");
        for (const id of ids) await client.query("INSERT INTO entries VALUES ($1)", [id]);
        await client.query("COMMIT");
      } catch (error) {
        await client.query("ROLLBACK");
        throw error;
      } finally {
        client.release();
      }
    },
    addUser: (pool, id) => pool.query("INSERT INTO users VALUES ($1) ON CONFLICT DO NOTHING", [id]),
    async tour(pool) {
      await pool.query({ name: "add", text: "INSERT INTO entries VALUES ($1)", values: ["a"] });
      const { rows, rowCount } = await pool.query("SELECT id, $1::bytea AS bytes FROM entries", [Buffer.from("b")]);
      return [rows, rowCount, pool instanceof Pool];
    },
  },

  ioredis: {
    open: () => closedBy(new Redis(valkey), (redis) => redis.quit()),
    has: async (redis, id) => (await redis.lpos("entries", id)) !== null,
    add: (redis, id) => redis.rpush("entries", id),
    addAll: (redis, ids) => ids.reduce((multi, id) => multi.rpush("entries", id), redis.multi()).exec(),
    addUser: (redis, id) => redis.sadd("users", id),
    async tour(redis) {
      const pipeline = redis.pipeline();
      for (const id of ["a", "b"]) pipeline.rpush("entries", id);
      const replies = await pipeline.exec();
      const length = await redis.eval("return redis.call('LLEN', KEYS[1])", 1, "entries");
      return [replies, length, await redis.lrangeBuffer("entries", 0, -1)];
    },
  },
};
