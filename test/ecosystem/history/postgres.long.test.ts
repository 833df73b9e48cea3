/** Lasting history on a real PostgreSQL. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- pg loads untyped */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { expect, it } from "vitest";
import { Archiver, Queue, Worker } from "../../../src/index.ts";
import { errorOf } from "../../support/errors.ts";
import { archiveWorld, closed, handlersOf } from "../../support/history/archive-world.ts";
import { describeDatabase } from "../../support/history/database-rules.ts";
import { expectFormat1, FORMAT_1 } from "../../support/history/format-1.ts";
import { runShortProgram } from "../../support/history/short-program.ts";
import { useServer } from "../../support/server/use-server.ts";
import { until } from "../../support/until.ts";
import { NODE_PATH, usePostgres } from "./postgres-databases.ts";

const { pg, server, poolAt, database: open } = await usePostgres();
const valkey = useServer();

const asUser = (url: string, user: string) => url.replace("//postgres@", `//${user}@`);

describeDatabase(() => open());

it("the rows of format 1 are read, searched, retried, added to and erased", async () => {
  const database = await open();
  await database.query(readFileSync(join(FORMAT_1, "postgres.sql"), "utf8"));
  await expectFormat1(database);
});

it("short programs that start together on a URL create the tables once, and exit", async () => {
  const { url, query } = await open();
  const env = { NODE_PATH, ECHOMQ_URL: valkey().url, ECHOMQ_HISTORY: `"${url.replace("postgres:", "postgresql:")}"\r` };
  const outputs = await Promise.all(["a", "b", "c", "d"].map((queue) => runShortProgram(queue, env)));
  expect(outputs).toEqual(Array.from({ length: 4 }, () => ({ stdout: "completed\n", stderr: "" })));
  expect(await query("SELECT result FROM echomq_endings")).toEqual(
    Array.from({ length: 4 }, () => ({ result: "paid" })),
  );
});

it("a URL's password is in no error or log", async () => {
  const { url } = await open();
  const env = { NODE_PATH, ECHOMQ_URL: valkey().url, ECHOMQ_HISTORY: asUser(url, "nobody:hunter2") };
  const output = inspect(await runShortProgram("password", env));
  expect(output).toMatch(/role \\?"nobody\\?" does not exist/);
  expect(output).not.toContain("hunter2");
});

it("once the tables exist, a writer need not create and a reader need not write", async () => {
  const database = await open();
  const world = await archiveWorld(database);
  await database.query("CREATE USER writer; CREATE USER reader; REVOKE CREATE ON SCHEMA public FROM PUBLIC");
  const writer = poolAt(asUser(database.url, "writer"));
  const id = await world.end("order", 1, { tags: ["t"] });
  expect((await errorOf(world.archive(writer))).message).toContain("permission denied for schema public");
  await world.tables.claim("another queue", "link");
  await database.query(`GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO writer;
    GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader; ALTER USER reader SET default_transaction_read_only = on`);
  await world.archive(writer);
  const reader = closed(new Queue("billing", { ...world.options, history: poolAt(asUser(database.url, "reader")) }));
  expect((await reader.searchJobs({ tag: "t" })).jobs).toMatchObject([{ id }]);
  expect(await errorOf(reader.eraseHistory({ id }))).toMatchObject({ code: "history_unavailable" });
  expect(await closed(new Queue("billing", { ...world.options, history: writer })).eraseHistory({ id })).toBe(1);
});

it("a NUL under a user's index on data stops no other row", async () => {
  const database = await open();
  const world = await archiveWorld(database);
  await world.archive();
  await database.query("CREATE INDEX ON echomq_history ((data::jsonb ->> 'customer'))");
  await world.endMany(5);
  const id = await world.end("run", { customer: "\0" });
  await world.endMany(5);
  await world.archive();
  expect([await world.count(), await world.count("data IS NULL")]).toEqual([11, 1]);
  expect((await world.queue.getJob(id))?.data).toEqual({ customer: "\0" });
});

it("a database whose encoding would refuse some jobs is refused at the start", async () => {
  const world = await archiveWorld(await open("ENCODING LATIN1 TEMPLATE template0"));
  expect((await errorOf(world.archive())).message).toContain("ENCODING UTF8");
});

it("a client is refused, and a pool gets its connection back as it was", async () => {
  const database = await open();
  const world = await archiveWorld(database);
  const history = new pg.Client(database.url);
  expect(() => new Archiver(world.definition, { ...world.options, history })).toThrow(/pg.Pool and not a client/);
  const pool = poolAt(database.url, { max: 1 });
  const settings = async () =>
    (await pool.query("SELECT name, setting FROM pg_settings WHERE name NOT LIKE 'plpgsql.%'")).rows;
  const before = await settings();
  await world.end("run");
  await world.archive(pool);
  expect(await settings()).toEqual(before);
});

it("rows survive a crash with synchronous_commit off, and a worker catches up after it", async () => {
  const database = await open();
  const history = poolAt(database.url, { options: "-c synchronous_commit=off" });
  const world = await archiveWorld({ ...database, history });
  await database.query("ALTER SYSTEM SET wal_writer_delay = '10s'");
  await database.query("SELECT pg_reload_conf()");
  const saved = await world.end("run");
  await world.archive();
  await server.crash();
  const errors: unknown[] = [];
  closed(new Worker(world.definition, handlersOf(world.definition), world.options)).on("error", (e) => errors.push(e));
  await world.endMany(10);
  await expect(world.queue.getJob(saved)).rejects.toMatchObject({ code: "history_unavailable" });
  await until(() => errors.length > 0);
  await server.start();
  await until(async () => (await world.count()) === 11);
  expect(await world.problems()).toEqual([]);
});

it("a database that hangs fails a read, and does not hold up a closing worker", async () => {
  const database = await open();
  const world = await archiveWorld(database);
  const id = await world.end("run");
  await world.archive();
  const pool = poolAt(database.url);
  const lock = await pool.connect();
  await lock.query("BEGIN; LOCK echomq_history_queues");
  await expect(world.queue.getJob(id)).rejects.toMatchObject({ code: "history_unavailable" });
  await lock.query("ROLLBACK; BEGIN; LOCK echomq_history_tags");
  const worker = new Worker(world.definition, handlersOf(world.definition), world.options);
  await world.end("run");
  const waiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE 'INSERT%'";
  await until(async () => (await database.query(waiting)).length > 0);
  await worker.close({ timeout: 0 });
  expect(await database.query(waiting)).toHaveLength(1);
  lock.release(true);
  await world.archive();
  expect(await world.count()).toBe(2);
});
