/** The outbox with real PostgreSQL, SQLite and Valkey. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- libraries load untyped */

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import { Outbox, OutboxRelay, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { postgresStore } from "../../../src/integrations/outbox/postgres-store.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { startServer } from "../../support/server/start-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { LIBRARIES, loadLibraries } from "./libraries.ts";

const { pg, Database } = await loadLibraries();
const postgres = await startTestPostgres();
const valkey = await startServer({ tcp: true });
const connection = valkey.url;
const folder = suiteFolder();
const pool = new pg.Pool({ connectionString: postgres.url });
const client = await pool.connect();
const sqlite = new Database(join(folder, "app.db"));
await pool.query(outboxMigration("postgres").repeat(2));
sqlite.exec(outboxMigration("sqlite").repeat(2));

afterAll(async () => {
  client.release();
  sqlite.close();
  await pool.on("error", () => undefined).end();
  await Promise.all([postgres.stop(), valkey.stop()]);
});

const eventually = (read) => expect.poll(read, { timeout: 30_000, interval: 10 });
const next = (relay, event) => new Promise((resolve) => relay.once(event, resolve));
const drained = (relay) => eventually(() => relay.stats()).toMatchObject({ pending: 0 });
function closing(resource) {
  onTestFinished(() => resource.close());
  return resource;
}
const startRelay = (database, options = {}) => closing(new OutboxRelay({ database, connection, ...options }));

let queueCount = 0;
function setUp(name = `q${queueCount++}`) {
  const queue = closing(new Queue(name, { connection }));
  const waiting = async () => (await queue.getJobs("pending", 0, 999, true)).map((job) => job.data);
  return { queue, outbox: new Outbox(name, { logger: { ...console, warn() {} } }), waiting };
}

/** Databases on which the relay never manages to delete a row. */
const noDelete = (text) => text.replace("DELETE", "BROKEN");
const stuckPostgres = { query: (text, values) => pool.query(noDelete(text), values) };
const stuckSqlite = { inTransaction: false, prepare: (text) => sqlite.prepare(noDelete(text)) };

describe.each([
  {
    name: "PostgreSQL",
    database: pool,
    tx: client,
    run: (text) => client.query(text),
    stuck: stuckPostgres,
    url: postgres.url,
  },
  {
    name: "SQLite",
    database: sqlite,
    tx: sqlite,
    run: (text) => sqlite.exec(text),
    stuck: stuckSqlite,
    url: `sqlite:${sqlite.name}`,
  },
])("on $name", ({ database, tx, run, stuck, url }) => {
  it("commits a bulk in order, and a test world runs it", async () => {
    await using world = createTestWorld();
    const runs = [];
    world.worker("world", ({ data }) => void runs.push(data));
    await using relay = new OutboxRelay({ database, connection: world.connection, listen: false });
    const numbers = Array.from({ length: 300 }, (_, number) => number);
    for (const end of ["ROLLBACK", "COMMIT"]) {
      await run("BEGIN");
      await new Outbox("world").addBulk(
        tx,
        numbers.values().map((data) => ({ name: "a", data })),
      );
      await run(end);
      await world.advance("3d");
    }
    expect(runs).toEqual(numbers);
    expect(await relay.stats()).toMatchObject({ pending: 0, relayed: 300 });
  });

  it("keeps the rows of a full lane in order, and lets other lanes pass", async () => {
    const { outbox, queue } = setUp();
    const lane = "caf\u00e9 'full'";
    await queue.setLimits({ lanes: { maxWaiting: 2, ordered: true } });
    for (const n of [1, 2, 3, 4, 5]) await outbox.add(tx, "a", n, { lane });
    await outbox.add(tx, "a", "other", { lane: "other" });
    // This relay enqueues and defers rows, but cannot finish its batch. The next one must decide as it did.
    const first = startRelay(stuck);
    await next(first, "error");
    await first.close();
    const relay = startRelay(database, { pollInterval: 20 });
    await eventually(() => relay.stats()).toMatchObject({ pending: 3, failed: 0 });
    expect([await queue.lane(lane).depth(), await queue.lane("other").depth(), await relay.retryFailed()]).toEqual([
      2, 1, 0,
    ]);
    const runs = [];
    closing(new Worker(queue.name, (job) => void (job.lane === lane && runs.push(job.data)), { connection }));
    await outbox.add(tx, "a", 6, { lane });
    await drained(relay);
    await eventually(() => runs).toEqual([1, 2, 3, 4, 5, 6]);
  });

  it("does not enqueue a completed job again when its row was not deleted", async () => {
    const { outbox, queue, waiting } = setUp();
    await outbox.add(tx, "a", 1);
    const first = startRelay(stuck);
    await next(first, "error");
    await first.close();
    const worker = closing(new Worker(queue.name, () => undefined, { connection }));
    await next(worker, "completed");
    await worker.close();
    await outbox.add(tx, "a", 2);
    await drained(startRelay(database));
    expect(await waiting()).toEqual([2]);
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it("keeps its rows through a missing replica and a pause, and resends them under the same job IDs", async () => {
    const { outbox, queue } = setUp();
    const ids = async () => (await queue.getJobs("pending", 0, 999, true)).map(({ id }) => id);
    for (const data of [1, 2, 3]) await outbox.add(tx, "a", data);
    const codes = new Set();
    const unconfirmed = { url: connection, commandTimeoutMs: 500, durability: { replicas: 1, timeout: 50 } };
    const relay = startRelay(database, { connection: unconfirmed }).on("error", ({ code }) => codes.add(code));
    await eventually(() => codes).toContain("not_durable");
    codes.clear();
    await valkey.command("CLIENT", "PAUSE", "30000", "WRITE");
    await eventually(() => codes).toContain("timeout");
    await valkey.command("CLIENT", "UNPAUSE");
    expect(await relay.stats()).toMatchObject({ pending: 3, failed: 0 });
    await relay.close();
    const first = await ids();
    // A failover loses the jobs and their receipt.
    await valkey.command("DEL", ...((await valkey.command("KEYS", `emq:{${queue.name}}:*`)) as string[]));
    await drained(startRelay(database));
    expect([first.length, await ids()]).toEqual([3, first]);
  });

  it("keeps a lane's order with three relays, several batches and large payloads", async () => {
    const { outbox, queue } = setUp();
    await queue.lane("l").ordered(true);
    const numbers = Array.from({ length: 1200 }, (_, n) => n);
    await run("BEGIN");
    for (const n of numbers) await outbox.add(tx, "a", [n, n < 6 ? "x".repeat(2e6) : ""], { lane: "l" });
    await run("COMMIT");
    const [relay] = [1, 2, 3].map(() => startRelay(database));
    await drained(relay);
    expect(await queue.count()).toBe(numbers.length);
    const ran = [];
    closing(new Worker(queue.name, (job) => void ran.push(job.data[0]), { connection }));
    await eventually(() => ran.length).toBe(numbers.length);
    expect(ran).toEqual(numbers);
  });

  it("sets bad rows aside, relays the rest and retries on request", async () => {
    const { outbox, waiting } = setUp();
    const broken = setUp();
    await valkey.command("SET", `emq:{${broken.queue.name}}:pending`, "wrong type");
    await broken.outbox.add(tx, "a", 0);
    for (const [n, name] of ["a", "garbled", "a", "rejected", "a"].entries()) await outbox.add(tx, name, n);
    await run(`UPDATE echomq_outbox SET options = '{' WHERE options LIKE '%garbled%';
      UPDATE echomq_outbox SET options = '["p","-1"]' WHERE options LIKE '%rejected%'`);
    const relay = startRelay(database).on("failed", () => undefined);
    await eventually(() => relay.stats()).toEqual({ pending: 0, failed: 3, lagMs: 0, relayed: 3 });
    expect(await waiting()).toEqual([0, 2, 4]);
    await run("DELETE FROM echomq_outbox WHERE error LIKE 'Invalid options%' OR error LIKE '%bad argument priority%'");
    await valkey.command("DEL", `emq:{${broken.queue.name}}:pending`);
    expect(await relay.retryFailed()).toBe(1);
    await drained(relay);
    expect(await broken.waiting()).toEqual([0]);
  });

  it("keeps rows and reports lag while the server is out of memory", async () => {
    const { outbox, queue, waiting } = setUp();
    // Reserves IDs, so that the add itself is what fails.
    await queue.add("a", 0, { delay: "1h" });
    await outbox.add(tx, "a", 1);
    await run("UPDATE echomq_outbox SET created_at = '2020-01-01'");
    await valkey.command("CONFIG", "SET", "maxmemory", "1");
    const relay = startRelay(database);
    await next(relay, "error");
    const stats = await relay.stats();
    await valkey.command("CONFIG", "SET", "maxmemory", "0");
    expect(stats).toMatchObject({ pending: 1, failed: 0 });
    expect(stats.lagMs).toBeGreaterThan(1e11);
    await drained(relay);
    expect(await waiting()).toEqual([1]);
  });

  it("ignores an open transaction and finds later commits by polling", async () => {
    const { outbox, waiting } = setUp();
    await run("BEGIN");
    await outbox.add(tx, "a", "undone");
    const relay = startRelay(database, { listen: false, pollInterval: 10 });
    await waiting();
    await run("ROLLBACK");
    await outbox.add(tx, "a", 1);
    await drained(relay);
    expect(await waiting()).toEqual([1]);
  });

  it("echomq relay enqueues jobs, serves metrics and exits on SIGTERM", async () => {
    const { outbox, waiting } = setUp();
    const args = [join(root, "dist/cli/main.js"), "relay", "--database", url, "--url", connection, "--metrics", "0"];
    const child = spawn(process.execPath, args, { cwd: LIBRARIES, stdio: ["ignore", "pipe", "inherit"] });
    onTestFinished(() => void child.kill("SIGKILL"));
    const exit = once(child, "exit");
    const [, port] = /port (\d+)/.exec(String(await Promise.race([once(child.stdout, "data"), exit])));
    await outbox.add(tx, "a", 1);
    await eventually(async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toMatch(
      /lag_seconds 0\n.*relayed_total 1\n/s,
    );
    expect(await waiting()).toEqual([1]);
    child.kill("SIGTERM");
    expect(await exit).toEqual([0, null]);
  });
});

it("wakes by NOTIFY, also after a disconnect, and relays a transaction that commits late", async () => {
  const { outbox, waiting } = setUp();
  const relay = startRelay(pool, { pollInterval: "1h" });
  const listeners = async (column) =>
    (await pool.query(`SELECT ${column} FROM pg_stat_activity WHERE query = 'LISTEN echomq_outbox'`)).rowCount;
  await eventually(() => listeners("pg_terminate_backend(pid, 5000)")).toBe(1);
  await eventually(() => listeners("pid")).toBe(1);
  await client.query("BEGIN");
  await outbox.add(client, "a", "late");
  await outbox.add({ query: pool.query.bind(pool) }, "a", "early");
  await drained(relay);
  await client.query("COMMIT");
  await drained(relay);
  expect(await waiting()).toEqual(["early", "late"]);
});

it.each([0, 3])("reads only its batch from a backlog that formed after ANALYZE saw %i failed rows", async (failed) => {
  const fill = (count, error) =>
    client.query(
      "INSERT INTO echomq_outbox (queue, options, payload, error) SELECT 'q', '', '', $2 FROM generate_series(1, $1)",
      [count, error],
    );
  await client.query(`BEGIN; CREATE SCHEMA stale; SET LOCAL search_path = stale; ${outboxMigration("postgres")}`);
  onTestFinished(() => client.query("ROLLBACK"));
  await fill(failed, "bad");
  await client.query("ANALYZE echomq_outbox, echomq_outbox_batch");
  await fill(20_000, null);
  const store = postgresStore(client);
  expect(await store.finish((await store.nextBatch(async () => crypto.randomUUID())).token)).toBe(1000);
  const { rows } = await client.query(
    "SELECT seq_tup_read + idx_tup_fetch AS count FROM pg_stat_xact_user_tables WHERE relid = 'echomq_outbox'::regclass",
  );
  expect(Number(rows[0].count)).toBeLessThan(4000);
});

it("lets another SQLite connection of this process commit while the relay waits for its lock", async () => {
  const { outbox, waiting } = setUp();
  const own = closing(new Database(sqlite.name));
  await outbox.add(sqlite, "a", 1);
  sqlite.exec("BEGIN IMMEDIATE");
  const errors = [];
  const relay = startRelay(own).on("error", (error) => errors.push(error));
  await waiting();
  sqlite.exec("COMMIT");
  await drained(relay);
  expect([await waiting(), errors, own.pragma("busy_timeout")]).toEqual([[1], [], [{ timeout: 5000 }]]);
});

it("stores nothing without permission to write receipts, and works with the documented ACL", async () => {
  const { outbox, waiting } = setUp("mail");
  const grant = async (page, edit = (text) => text) => {
    for (const line of edit(readText(page)).match(/^ACL SETUSER producer .*/gm)) {
      await valkey.command(...line.match(/"[^"]+"|\S+/g).map((word) => word.replaceAll('"', "")));
    }
  };
  await grant("acl/producer.txt", (text) => text.replaceAll(":de:*", ":none"));
  await valkey.command("ACL", "SETUSER", "producer", "+get");
  await outbox.add(client, "a", 1);
  const relay = startRelay(pool, { connection: connection.replace("//", "//producer:PASSWORD@") });
  await Promise.race([next(relay, "error"), next(relay, "failed")]);
  expect(await waiting()).toEqual([]);
  await grant("docs/guide/outbox.md");
  await valkey.command("ACL", "SETUSER", "producer", "-get");
  await Promise.all([next(relay, "relayed"), relay.retryFailed()]);
  expect(await waiting()).toEqual([1]);
  const [receipt] = await valkey.command("KEYS", "emq:{mail}:de:*");
  expect(await valkey.command("PTTL", receipt)).toBeLessThanOrEqual(600_000);
});

it("echomq relay exits with an error when the queue server changes its protocol version", async () => {
  const server = await startServer({ tcp: true });
  onTestFinished(() => server.stop());
  const args = ["relay", "--database", postgres.url, "--url", server.url];
  const child = spawn(process.execPath, [join(root, "dist/cli/main.js"), ...args], { cwd: LIBRARIES });
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  const admin = await server.client();
  await admin.command("SET", "{emq}:version", "echomq:9.0.0");
  await admin.command("CLIENT", "KILL", "TYPE", "normal");
  admin.close();
  expect((await once(child, "exit"))[0]).toBeGreaterThan(0);
});

it("sets aside a row above the server's request limit", async () => {
  const { outbox, waiting } = setUp();
  await valkey.command("CONFIG", "SET", "proto-max-bulk-len", "1mb");
  onTestFinished(() => valkey.command("CONFIG", "SET", "proto-max-bulk-len", "512mb"));
  onTestFinished(() => sqlite.exec("DELETE FROM echomq_outbox"));
  for (const data of [1, "x".repeat(2 ** 20), 2]) await outbox.add(sqlite, "a", data);
  const relay = startRelay(sqlite);
  await eventually(() => relay.stats()).toMatchObject({ pending: 0, failed: 1 });
  expect(await waiting()).toEqual([1, 2]);
});

it("warns in shared mode about options that protocol 3 ignores", async () => {
  const shared = await startServer();
  onTestFinished(() => shared.stop());
  const logger = { ...console, warn: vi.fn() };
  for (const data of [1, 2]) await new Outbox("shared").add(sqlite, "a", data, { attempts: 1 });
  await drained(startRelay(sqlite, { connection: { url: shared.url, wireVersion: "echomq:3.0.0" }, logger }));
  expect(logger.warn).toHaveBeenCalledExactlyOnceWith(expect.any(String), { feature: "attempts" });
});

it("migrates concurrently, and drops the trigger with notify: false", async () => {
  await pool.query("CREATE SCHEMA quiet");
  const own = new pg.Pool({ connectionString: postgres.url, options: "-c search_path=quiet" });
  onTestFinished(() => own.end());
  const triggersAfter = async (notify) => {
    await Promise.all([1, 2, 3, 4].map(() => own.query(outboxMigration("postgres", { notify }))));
    return (await own.query("SELECT FROM pg_trigger WHERE tgrelid = 'echomq_outbox'::regclass")).rowCount;
  };
  expect([await triggersAfter(true), await triggersAfter(true), await triggersAfter(false)]).toEqual([1, 1, 0]);
});

it.each([
  ["--database-schema", "apart", ["--database-schema", "apart"], ""],
  ["?schema=", "shop", [], "?schema=shop&connection_limit=5"],
  ["the search_path if ?schema= has none", undefined, [], "?schema=absent"],
])("echomq relay finds the tables through %s", async (_, databaseSchema, flags, query) => {
  const { queue, waiting } = setUp();
  await pool.query(outboxMigration("postgres", { databaseSchema }));
  await new Outbox(queue.name, { databaseSchema }).add({ query: pool.query.bind(pool) }, "a", 1);
  const args = [join(root, "dist/cli/main.js"), "relay", "--database", postgres.url + query, "--url", connection];
  const child = spawn(process.execPath, [...args, ...flags], { cwd: LIBRARIES, stdio: "ignore" });
  const exit = once(child, "exit");
  onTestFinished(async () => void (child.kill("SIGTERM") && (await exit)));
  await eventually(waiting).toEqual([1]);
});

it("stores any job ID in a database that is not UTF-8", async () => {
  const { outbox, queue } = setUp();
  await pool.query("CREATE DATABASE western ENCODING 'WIN1252' TEMPLATE template0");
  const own = new pg.Pool({ connectionString: postgres.url.replace(/postgres$/, "western") });
  onTestFinished(() => own.end());
  await own.query(outboxMigration("postgres", { notify: false }));
  await outbox.add({ query: own.query.bind(own) }, "a", 1, { jobId: "Á" });
  await drained(startRelay(own, { listen: false }));
  expect(await queue.getJob("Á")).toMatchObject({ data: 1 });
});

it.each([
  [undefined, 30_000],
  [20_000, 20_000],
])("discards a silent connection of a pool whose query_timeout is %s after %i ms", async (configured, timeoutMs) => {
  const own = new pg.Pool({ connectionString: postgres.url, max: 1, query_timeout: configured });
  onTestFinished(() => own.end());
  onTestFinished(() => void vi.useRealTimers());
  const store = postgresStore(own);
  const silent = await own.connect();
  silent.connection.stream.pause();
  silent.release();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const failure = store.backlog().catch((error) => error);
  await once(own, "acquire");
  await vi.advanceTimersByTimeAsync(timeoutMs);
  vi.useRealTimers();
  expect(await failure).toMatchObject({ message: "Query read timeout" });
  expect(await store.backlog()).toHaveProperty("pending");
});

it("the example runs only the committed job", () => {
  const output = execFileSync(process.execPath, [join(root, "examples/outbox/signup.mjs")], {
    encoding: "utf8",
    timeout: 120_000,
  });
  expect(output).toBe("second signup rolled back\nwelcome: sent to ada@example.com\npending: 0, relayed: 1\n");
});
