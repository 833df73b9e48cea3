/** The guide's recipes, with the real database libraries and migration tools. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- libraries load untyped */

import { execFile, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { Queue } from "../../../src/index.ts";
import { Outbox, OutboxRelay, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { root } from "../../project/tidy/repository.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { LIBRARIES, loadLibraries, loadNextOrms, loadOrms, NEXT_LIBRARIES } from "./libraries.ts";

const { pg, Database, Kysely, PostgresDialect, SqliteDialect, kyselySql, drizzle, drizzleSqlite, drizzleSql } =
  await loadLibraries();
const { PrismaClient, PrismaPg, knex, postgresJs, DataSource, prismaCommands, onPostgres, onSqlite } = await loadOrms();
const { openPrisma8, drizzle1, drizzle1Sql } = await loadNextOrms();
const run = promisify(execFile);
const postgres = await startTestPostgres();
const connectionString = postgres.url;
const connection = "memory:outbox-recipes";
const folder = suiteFolder();
const pool = new pg.Pool({ connectionString });
const client = await pool.connect();
const sqlite = new Database(join(folder, "app.db"));
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString }) });
const prisma8 = openPrisma8(pool);
const knexPostgres = knex({ client: "pg", connection: { connectionString } });
const knexSqlite = knex({ client: "better-sqlite3", connection: { filename: sqlite.name }, useNullAsDefault: true });
const typeorm = await new DataSource({ type: "postgres", extra: { connectionString } }).initialize();
const sql = postgresJs({ host: decodeURIComponent(new URL(connectionString).hostname), user: "postgres" });
const drizzled = drizzleSqlite(sqlite);

const POSTGRES = { database: pool, databaseSchema: "Echo-mq" };
const SQLITE = { database: sqlite, databaseSchema: undefined };
await pool.query(outboxMigration("postgres", { notify: false, databaseSchema: POSTGRES.databaseSchema }).repeat(2));
sqlite.exec(outboxMigration("sqlite"));

afterAll(async () => {
  client.release();
  sqlite.close();
  const ended = pool.on("error", () => undefined).end();
  await Promise.all([ended, prisma.$disconnect(), knexPostgres.destroy(), knexSqlite.destroy(), typeorm.destroy()]);
  await sql.end();
  await postgres.stop();
});

let queueCount = 0;
function setUp({ database, databaseSchema }: typeof POSTGRES | typeof SQLITE, schemas = {}) {
  const queue = new Queue(`q${queueCount++}`, { connection });
  onTestFinished(() => queue.close());
  const logger = { ...console, warn: vi.fn() };
  /** Relays every row, and returns the data of the queue's jobs. */
  async function relayed() {
    const relay = new OutboxRelay({ database, databaseSchema, connection });
    try {
      await expect.poll(() => relay.stats(), { timeout: 30_000, interval: 5 }).toMatchObject({ pending: 0, failed: 0 });
    } finally {
      await relay.close();
    }
    return (await queue.getJobs("pending", 0, 999, true)).map((job) => job.data);
  }
  return { queue, relayed, warn: logger.warn, outbox: new Outbox(queue.name, { databaseSchema, schemas, logger }) };
}

async function withPg(work) {
  await client.query("BEGIN");
  try {
    await work(client);
    await client.query("COMMIT");
  } catch (error) {
    await client.query("ROLLBACK");
    throw error;
  }
}

const withKysely = (dialect) => (work) =>
  new Kysely({ dialect }).transaction().execute((trx) => work((...query) => kyselySql(...query).execute(trx)));
const withDrizzle = (work) => drizzle(pool).transaction((tx) => work((...query) => tx.execute(drizzleSql(...query))));

/** Each runs `work` with the handle that the guide passes to `Outbox.add`. */
const ON_POSTGRES = [
  ["pg", withPg],
  ["Kysely", withKysely(new PostgresDialect({ pool }))],
  ["Drizzle", withDrizzle],
  ["Prisma", (work) => prisma.$transaction(work, { timeout: 60_000, maxWait: 60_000 })],
  ["Prisma 8", (work) => prisma8.transaction(work)],
  [
    "Drizzle 1.0",
    (work) => drizzle1({ client: pool }).transaction((tx) => work((...query) => tx.execute(drizzle1Sql(...query)))),
  ],
  ["Knex", (work) => knexPostgres.transaction(work)],
  ["TypeORM", (work) => typeorm.transaction(work)],
  ["postgres.js", (work) => sql.begin(work)],
  [
    "Prisma with $executeRaw",
    (work) => prisma.$transaction((tx) => work((...query) => tx.$executeRaw(...query)), { timeout: 60_000 }),
  ],
];

const ASYNC_RECIPES = [
  ...ON_POSTGRES.map(([name, transact]) => [name, POSTGRES, transact]),
  ["Kysely on SQLite", SQLITE, withKysely(new SqliteDialect({ database: sqlite }))],
  ["Knex on SQLite", SQLITE, (work) => knexSqlite.transaction(work)],
];

const SYNC_RECIPES = [
  ["Drizzle on SQLite", SQLITE, async (work) => drizzled.transaction(() => work(drizzled.$client))],
  ["better-sqlite3", SQLITE, async (work) => sqlite.transaction(() => work(sqlite)).immediate()],
];

it.each([...ASYNC_RECIPES, ...SYNC_RECIPES])(
  "%s enqueues a committed job and no rolled-back one",
  async (_, store, transact) => {
    const { outbox, queue, relayed, warn } = setUp(store);
    const data = { text: "O'Brien $1 ? \\ \0 😀" };
    const fail = () => {
      throw new Error("undo");
    };
    await expect(transact((tx) => outbox.add(tx, "a", "undone")?.then(fail) ?? fail())).rejects.toThrow("undo");
    await transact((tx) => outbox.add(tx, "café", data, { jobId: "é:1", priority: 3 }));
    expect(await relayed()).toEqual([data]);
    expect(await queue.getJob("é:1")).toMatchObject({ name: "café", priority: 3 });
    expect(warn).not.toHaveBeenCalled();
  },
);

it.each(ASYNC_RECIPES)(
  "%s keeps concurrent adds with an async schema in order and in their transaction",
  async (_, store, transact) => {
    let release: () => void;
    const slow = z.any().refine(
      () =>
        new Promise((resolve) => {
          release = () => resolve(true);
        }),
    );
    const { outbox, relayed, warn } = setUp(store, { slow, bad: z.any().refine(async () => false) });
    let late: Promise<void>;
    const failing = (tx) => {
      late = outbox.add(tx, "slow", "undone");
      return Promise.all([late, outbox.add(tx, "a", "undone"), outbox.add(tx, "a", 1n)]);
    };
    await expect(transact(failing)).rejects.toMatchObject({ code: "invalid_payload" });
    release();
    await Promise.allSettled([late]);
    await transact((tx) =>
      Promise.allSettled([outbox.add(tx, "slow", 1), outbox.add(tx, "bad", 0), outbox.add(tx, "a", 2).then(release)]),
    );
    expect(await relayed()).toEqual([1, 2]);
    expect(warn).not.toHaveBeenCalled();
  },
);

describe("with an async schema", () => {
  const schemas = { a: z.any().refine(async (data) => data !== "invalid") };

  it.each(ON_POSTGRES)(
    "%s takes no predicate lock that could abort a SERIALIZABLE transaction",
    async (_, transact) => {
      const { outbox, relayed } = setUp(POSTGRES, schemas);
      const other = await pool.connect();
      onTestFinished(() => other.release(true));
      // The planner prefers to scan a table that it knows to be small.
      await other.query(`ANALYZE "${POSTGRES.databaseSchema}".echomq_outbox`);
      // An overlapping transaction keeps the locks of a committed one alive.
      await other.query("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1");
      await transact(async (tx) => {
        const text = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE";
        const strings = Object.assign([text], { raw: [text] });
        const plan = tx.raw?.sql?.(strings).affectedCount().build();
        if (plan) await tx.execute(plan);
        else await (tx.$executeRaw?.(strings) ?? tx.raw?.(text) ?? tx.query?.(text) ?? tx(strings));
        const adds = await Promise.allSettled(["invalid", 1].map((data) => outbox.add(tx, "a", data)));
        expect(adds).toMatchObject([{ reason: { code: "invalid_payload" } }, { status: "fulfilled" }]);
      });
      const { rows } = await pool.query("SELECT relation::regclass FROM pg_locks WHERE mode = 'SIReadLock'");
      await other.query("COMMIT");
      expect([rows, await relayed()]).toEqual([[], [1]]);
    },
  );

  it("leaves the transaction's planner settings as they were", async () => {
    const { outbox } = setUp(POSTGRES, schemas);
    await withPg(async () => {
      await expect(outbox.add(client, "a", "invalid")).rejects.toMatchObject({ code: "invalid_payload" });
      expect((await client.query("SHOW enable_seqscan")).rows).toEqual([{ enable_seqscan: "on" }]);
    });
  });

  it("adds or discards a job outside a transaction, where each statement may use another connection", async () => {
    const { outbox, relayed } = setUp(POSTGRES, schemas);
    await Promise.allSettled(["invalid", 1].map((data) => outbox.add(prisma, "a", data)));
    expect(await relayed()).toEqual([1]);
  });

  it("a job that is rolled back to a savepoint stays undone", async () => {
    const { outbox, relayed } = setUp(POSTGRES, schemas);
    await withPg(async () => {
      await client.query("SAVEPOINT before");
      await Promise.all([outbox.add(client, "a", "undone"), client.query("ROLLBACK TO before")]);
      await outbox.add(client, "a", 1);
    });
    expect(await relayed()).toEqual([1]);
  });
});

it("the relay takes no predicate lock in a database whose default is SERIALIZABLE", async () => {
  const database = new pg.Pool({ connectionString, options: "-c default_transaction_isolation=serializable" });
  const other = await database.connect();
  onTestFinished(() => other.release(true) ?? database.end());
  const { outbox, relayed } = setUp({ ...POSTGRES, database });
  await other.query("BEGIN; SELECT 1");
  await withPg((tx) => outbox.add(tx, "a", 1));
  expect(await relayed()).toEqual([1]);
  expect((await pool.query("SELECT relation::regclass FROM pg_locks WHERE mode = 'SIReadLock'")).rows).toEqual([]);
});

it.each([
  ["a pg client without BEGIN", POSTGRES, () => client],
  ["the Prisma client", POSTGRES, () => prisma],
  ["the client of Prisma 8", POSTGRES, () => prisma8],
  ["the Knex instance", POSTGRES, () => knexPostgres],
  ["a TypeORM data source", POSTGRES, () => typeorm],
  ["TypeORM's global manager", POSTGRES, () => typeorm.manager],
  ["the top-level sql of postgres.js", POSTGRES, () => sql],
  ["an idle SQLite database", SQLITE, () => sqlite],
])("warns once about %s, and still adds the jobs", async (_, store, handle) => {
  const { outbox, queue, relayed, warn } = setUp(store);
  for (const data of [1, 2]) await outbox.add(handle(), "a", data);
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { code: "outbox_no_transaction", queue: queue.name }]]);
  expect(await relayed()).toEqual([1, 2]);
});

it("warns about a TypeORM query runner only outside its transaction", async () => {
  const { outbox, warn } = setUp(POSTGRES);
  const runner = typeorm.createQueryRunner();
  onTestFinished(() => runner.release());
  await runner.startTransaction();
  await outbox.add(runner, "a", 1);
  await runner.commitTransaction();
  expect(warn).not.toHaveBeenCalled();
  await outbox.add(runner, "a", 1);
  expect(warn).toHaveBeenCalledOnce();
});

it("rejects clients that would break the guarantee", async () => {
  for (const wrong of [pool, kyselySql, drizzleSql, drizzle(pool), prisma8.runtime(), undefined]) {
    await expect(new Outbox("q").add(wrong, "a", 1)).rejects.toMatchObject({ code: "invalid_option" });
  }
  expect(() => new OutboxRelay({ database: client, connection })).toThrow("pg.Pool");
});

it("relays through a TypeORM data source, and through a pool without type parsers", async () => {
  const unparsed = new pg.Pool({ connectionString, types: { getTypeParser: () => String } });
  onTestFinished(() => unparsed.end());
  for (const database of [typeorm, unparsed]) {
    const { outbox, relayed } = setUp({ ...POSTGRES, database });
    await withPg((tx) => outbox.add(tx, "a", "é"));
    expect(await relayed()).toEqual(["é"]);
  }
});

it("node:sqlite adds, rolls back and relays", async () => {
  const { stdout } = await run(process.execPath, [join(LIBRARIES, "node-sqlite.mjs"), folder], { timeout: 60_000 });
  expect(JSON.parse(stdout)).toEqual({
    jobs: ["COMMIT", "outside"],
    warnedInside: 0,
    problems: ["outbox_no_transaction"],
    stats: { pending: 0, failed: 0, lagMs: 0, relayed: 2 },
  });
});

const KIT_0 = { cwd: LIBRARIES, program: "node_modules/drizzle-kit/bin.cjs" };
const KIT_1 = { cwd: NEXT_LIBRARIES, program: "node_modules/drizzle-kit/bin.js" };
const PUSH_POSTGRES = { dialect: "postgresql", dbCredentials: { url: connectionString } };
const PUSH_SQLITE = { dialect: "sqlite", dbCredentials: { url: sqlite.name }, tablesFilter: ["!echomq_*"] };

it.each([
  ["0.31 on PostgreSQL", KIT_0, POSTGRES, PUSH_POSTGRES],
  ["0.31 on SQLite", KIT_0, SQLITE, PUSH_SQLITE],
  ["1.0 with an existing schema", KIT_1, POSTGRES, { ...PUSH_POSTGRES, schema: "drizzle-*.mjs" }],
  ["1.0 with default settings, which fails", KIT_1, POSTGRES, PUSH_POSTGRES],
  ["1.0 with schemaFilter", KIT_1, POSTGRES, { ...PUSH_POSTGRES, schemaFilter: ["public"] }],
  ["1.0 on SQLite", KIT_1, SQLITE, PUSH_SQLITE],
])("a waiting job survives drizzle-kit push %s", async (title, { cwd, program }, store, settings) => {
  const execute = async (text: string) => await (store === SQLITE ? sqlite.exec(text) : pool.query(text));
  await execute("DROP TABLE IF EXISTS users");
  const { outbox, relayed } = setUp(store);
  await outbox.add(store === SQLITE ? sqlite : client, "a", 1);
  const config = join(folder, "drizzle.config.js");
  writeFileSync(config, `module.exports = ${JSON.stringify({ schema: "drizzle-tables.mjs", ...settings })};`);
  const env = { ...process.env, DO_NOT_TRACK: "1" };
  const isUnprepared = title.endsWith("fails");
  // The answers of a user who agrees to everything.
  const answers = [
    { type: "create", kind: "table", entity: ["public", "users"] },
    { type: "confirm_data_loss", kind: "table", entity: [POSTGRES.databaseSchema, "echomq_outbox"] },
    { type: "confirm_data_loss", kind: "schema", entity: [POSTGRES.databaseSchema] },
  ];
  const hints = isUnprepared ? ["--hints", JSON.stringify(answers)] : [];
  const args = [program, "push", "--force", "--config", config, ...hints];
  const push = run(process.execPath, args, { cwd, env, timeout: 120_000 });
  if (isUnprepared) {
    const { stdout, stderr } = (await push.catch((error: unknown) => error)) as { stdout: string; stderr: string };
    expect(stdout + stderr).toContain("other objects depend on it");
  } else {
    await push;
    await execute("SELECT * FROM users");
  }
  expect(await relayed()).toEqual([1]);
});

describe("Prisma's migration engine", () => {
  const TABLES = ["echomq_outbox", "echomq_outbox_batch"];

  async function newDatabase(name: string) {
    await pool.query(`CREATE DATABASE ${name}`);
    const database = new pg.Pool({ connectionString: connectionString.replace(/postgres$/, name) });
    onTestFinished(() => database.end());
    return database;
  }

  it("leaves the tables alone in their own schema, and drops them from the default one", async () => {
    const [database, shadow] = [await newDatabase("prisma"), await newDatabase("shadow")];
    const migration = outboxMigration("postgres", { notify: false, databaseSchema: "echomq" });
    const commands = await prismaCommands(onPostgres(database, shadow), { migration });
    const { outbox, relayed } = setUp({ database, databaseSchema: "echomq" });
    await commands.deploy();
    await outbox.add({ query: (...query) => database.query(...query) }, "a", 1);
    const { action, sql: next } = await commands.dev();
    expect([action, next.match(/(CREATE|DROP) TABLE \S+/g)]).toEqual(["createMigration", ['CREATE TABLE "User"']]);
    await commands.reset();
    await commands.deploy();
    await database.query(outboxMigration("postgres"));
    await commands.push();
    const { rows } = await database.query("SELECT schemaname FROM pg_tables WHERE tablename = ANY ($1)", [TABLES]);
    expect([rows, await relayed()]).toEqual([TABLES.map(() => ({ schemaname: "echomq" })), [1]]);
  });

  it("leaves external tables alone on SQLite", async () => {
    const path = join(folder, "prisma.db");
    const adapter = onSqlite(path);
    const commands = await prismaCommands(adapter, { migration: outboxMigration("sqlite"), externalTables: TABLES });
    await commands.deploy();
    const { action, sql: next } = await commands.dev();
    expect([action, next.match(/(CREATE|DROP) TABLE \S+/g)]).toEqual(["createMigration", ['CREATE TABLE "User"']]);
    await commands.push();
    await adapter.close();
    const database = new Database(path);
    onTestFinished(() => database.close());
    const { outbox, relayed } = setUp({ ...SQLITE, database });
    await outbox.add(database, "a", 1);
    expect([database.prepare("SELECT * FROM User").all(), await relayed()]).toEqual([[], [1]]);
  });
});

it("the recipes type-check", () => {
  const flags = "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --target esnext".split(" ");
  const files = [LIBRARIES, NEXT_LIBRARIES].map((libraries) => join(libraries, "recipes.mts"));
  const result = spawnSync("npx", ["tsc", ...flags, ...files], { cwd: root, encoding: "utf8" });
  expect([result.stdout, result.status]).toEqual(["", 0]);
});
