/** The rules of history that hold on both databases. */

import { randomBytes } from "node:crypto";
import { describe, expect, it } from "vitest";
import type { RowFilter } from "../../../src/features/history/history-listing.ts";
import { rowOf } from "../../../src/features/history/history-row.ts";
import { HistoryTables } from "../../../src/features/history/history-tables.ts";
import { saveSnapshots } from "../../../src/features/history/save-snapshots.ts";
import { SnapshotCommands } from "../../../src/features/history/snapshot-commands.ts";
import type { Sql } from "../../../src/features/history/sql.ts";
import { Archiver, acrossQueues, Queue, Worker } from "../../../src/index.ts";
import { json, withEncryption } from "../../../src/integrations/codec/index.ts";
import { ClientSql } from "../../../src/runtime/history/client-sql.ts";
import { readLocation } from "../../../src/runtime/history/history-location.ts";
import { openHistory } from "../../../src/runtime/history/open-history.ts";
import { openPostgres } from "../../../src/runtime/history/postgres-driver.ts";
import { SqliteFile } from "../../../src/runtime/history/sqlite-driver.ts";
import { errorOf } from "../errors.ts";
import { until } from "../until.ts";
import { archiveWorld, billing, closed, handlersOf, lastingStore } from "./archive-world.ts";
import type { TestDatabase } from "./databases.ts";
import { copyId, fillRows, TEMPLATE } from "./fill-rows.ts";

type World = Awaited<ReturnType<typeof archiveWorld>>;

const DAY_MS = 86_400_000;
/** A step of a query plan that reads a whole table, or all of a queue's or a tag's entries by their key. */
const WHOLE_SCAN = /Seq Scan|Parallel|SCAN (?:echomq|h\b)|Index Cond: \(queue =|tags USING PRIMARY KEY \(tag=\?\)/;
const SLOW = { tags: "slow" };
const UNAVAILABLE = { code: "history_unavailable" };

/** A view's JSON and times are text in SQLite. */
const parsed = (database: TestDatabase, value: unknown): unknown =>
  database.dialect === "sqlite" && typeof value === "string" ? JSON.parse(value) : value;
const timeOf = (value: unknown) => (typeof value === "string" ? Date.parse(`${value}Z`) : Number(value));

const snapshotsOf = ({ store }: World) => new SnapshotCommands(store, "billing");
const ownerOf = async ({ tables }: World) => (await tables.owner("billing"))!;

/** Follows the cursor to the end, and returns the IDs of each page. */
async function pagesOf(world: World, filter: RowFilter, limits = { rows: 1000, bytes: 2 ** 30 }) {
  const owner = await ownerOf(world);
  const pages: string[][] = [];
  let cursor: number | undefined;
  do {
    const page = await world.tables.list(owner, { ...filter, cursor }, limits);
    pages.push(page.jobs.map(({ id }) => id));
    cursor = page.cursor;
  } while (cursor !== undefined);
  return pages;
}

/** Returns the plan of each statement of a call, as its driver would run it. */
async function plansOf(
  { database, store }: World & { database: TestDatabase },
  call: (tables: HistoryTables) => unknown,
) {
  const { dialect } = database;
  const { target } = readLocation(database.history, "history");
  const open = () => (dialect === "sqlite" ? new SqliteFile(target as string) : openPostgres(target));
  const sql = new ClientSql({ dialect, key: target, open }, store.ports.clock);
  const explain = dialect === "sqlite" ? "EXPLAIN QUERY PLAN" : "EXPLAIN";
  const plans: string[] = [];
  const run: Sql["run"] = async ({ mode, statements }) => {
    const explained = statements.map((each) => ({ ...each, isGuard: false, text: `${explain} ${each.text}` }));
    for (const rows of await sql.run({ mode, statements: explained })) plans.push(JSON.stringify(rows, undefined, 1));
    return await sql.run({ mode, statements });
  };
  await call(new HistoryTables({ dialect, run }));
  sql.close();
  return plans;
}

export function describeDatabase(open: () => TestDatabase | Promise<TestDatabase>): void {
  async function setup(options?: Parameters<typeof archiveWorld>[1]) {
    const database = await open();
    return { database, ...(await archiveWorld(database, options)) };
  }

  describe("archiving", () => {
    it("a worker that closes leaves its endings in the database", async () => {
      const { definition, options, worker, queue, count, finished } = await setup();
      await worker.close();
      const own = closed(new Worker(definition, handlersOf(definition), options));
      const { id } = await queue.add("run", "done");
      await finished();
      await own.close();
      expect(await count()).toBe(1);
      expect(await queue.getJob(id)).toMatchObject({ state: "completed", returnValue: "done" });
    });

    it("a row reads back as the snapshot that it was written from", async () => {
      const world = await setup();
      await world.end("order", { note: "😀\0\\u0000\ud800" }, { jobId: "a\0b", lane: "é", tags: ['"', "%"] });
      const [snapshot] = await snapshotsOf(world).readAfter();
      const { id, sequence, ending, fields, sideKeys } = snapshot!;
      fields.set("payload", "line\n\0").set("result", "\xff\n\xfe").set("\xff", "\xef\xbb\xbf");
      await world.tables.claim("other", "link");
      const owner = (await world.tables.owner("other"))!;
      await world.tables.insert(owner, [await rowOf(snapshot!, world.store.ports)]);
      const { jobs } = await world.tables.list(owner, { jobId: "a\0b", lane: "é", tag: '"' }, { rows: 2, bytes: 1 });
      expect(jobs).toEqual([{ id, sequence, ending, fields, sideKeys }]);
    });

    it("a workflow that is encoded in slices reads back whole", async () => {
      const { queue, end, archive } = await setup();
      const data = '😀"'.repeat(100_000);
      const id = await end("order", data);
      await archive();
      const [step] = await queue.getSteps(id);
      expect(JSON.stringify(step).includes(JSON.stringify({ receipt: data }))).toBe(true);
    });

    it("archivers that start together on an empty database write each ending once", SLOW, async () => {
      const world = await setup();
      await world.endMany(600, (n) => ({ tags: [`t${n % 3}`] }));
      await Promise.all(Array.from({ length: 4 }, () => world.archive()));
      const tags = await world.database.query("SELECT id FROM echomq_history_tags");
      expect([await world.count(), tags.length, await world.problems()]).toEqual([600, 600, []]);
      expect(await snapshotsOf(world).status()).toMatchObject({ waitingCount: 0, waitingBytes: 0 });
    });

    it("a snapshot that outlives its row's commit adds no second row and no gap", async () => {
      const world = await setup();
      await world.archive();
      await world.endMany(3);
      const snapshots = await snapshotsOf(world).readAfter();
      const rows = await Promise.all(snapshots.slice(0, 2).map((job) => rowOf(job, world.store.ports)));
      await world.tables.insert(await ownerOf(world), rows);
      await world.archive();
      expect([await world.count(), await world.problems()]).toEqual([3, []]);
    });

    it("a page whose start another archiver has dropped is still dropped whole", async () => {
      const world = await setup();
      await world.archive();
      await world.endMany(3);
      const commands = snapshotsOf(world);
      const start = (await commands.readAfter()).slice(0, 1);
      const history = closed(openHistory(world.database.history, { engine: world.store })!);
      const insert = history.tables.insert.bind(history.tables);
      history.tables.insert = (...call) => insert(...call).finally(() => commands.drop(start));
      await saveSnapshots({ engine: world.store, queue: "billing" }, history, { status: await commands.status() });
      expect([await world.count(), (await commands.status()).waitingCount]).toEqual([3, 0]);
    });

    it("a backlog is saved in bounded transactions, and a stop between them loses nothing", SLOW, async () => {
      const world = await setup();
      await world.archive();
      await world.endMany(2300, () => ({ tags: ["t"] }));
      const commands = snapshotsOf(world);
      const history = closed(openHistory(world.database.history, { engine: world.store })!);
      const saveSome = async () => {
        const options = { status: await commands.status(), goesOn: () => false };
        const { isDone } = await saveSnapshots({ engine: world.store, queue: "billing" }, history, options);
        const tags = await world.database.query("SELECT id FROM echomq_history_tags");
        return [isDone, await world.count(), tags.length, (await commands.status()).waitingCount];
      };
      expect(await saveSome()).toEqual([false, 2000, 2000, 300]);
      // With its result, each has 1.8 MB.
      for (let n = 0; n < 8; n++) await world.end("run", "x".repeat(900_000), { tags: ["t"] });
      expect(await saveSome()).toEqual([false, 2304, 2304, 4]);
      await world.archive();
      expect([await world.count(), await world.problems()]).toEqual([2308, []]);
    });

    it("snapshots stay on the server until their rows are committed", async () => {
      const world = await setup();
      await world.archive();
      await world.endMany(3, () => ({ tags: ["t"] }));
      await world.database.query("ALTER TABLE echomq_history_tags RENAME TO away");
      await expect(world.archive()).rejects.toMatchObject(UNAVAILABLE);
      expect([await world.count(), (await snapshotsOf(world).status()).waitingCount]).toEqual([0, 3]);
      await world.database.query("ALTER TABLE away RENAME TO echomq_history_tags");
      await world.archive();
      expect(await world.count()).toBe(3);
    });

    it("a row that a user's unique index refuses is stored without readable data", async () => {
      const world = await setup();
      await world.archive();
      await world.database.query("CREATE UNIQUE INDEX mine ON echomq_history (data)");
      const ids = [await world.end("run", "same"), await world.end("run", "same"), await world.end("run", "other")];
      await world.archive();
      expect([await world.count(), await world.count("data IS NULL")]).toEqual([3, 1]);
      expect((await world.queue.getJob(ids[1]!))?.data).toBe("same");
    });

    it("a promoted replica whose clock is behind loses no ending, and repeats no job", async () => {
      const world = await setup();
      const id = await world.end("bad");
      await world.archive();
      const store = lastingStore();
      store.time.offsetMs = -DAY_MS;
      const replica = await archiveWorld(world.database, { store });
      await snapshotsOf(replica).link((await ownerOf(world)).link);
      // The replica never saw the failure, and runs the job again with success.
      await replica.end("run", {}, { id });
      await replica.archive();
      expect(await replica.count()).toBe(2);
      expect(await replica.problems()).toMatchObject([
        { code: "history_gap", message: expect.stringMatching(/clock has gone back/) },
      ]);
      await snapshotsOf(replica).noteGap("A later gap covers no less.");
      await expect(replica.queue.retry(id)).rejects.toMatchObject({ code: "would_lose_work" });
    });

    it("an encrypted queue writes only ciphertext, and its steps still have their names", async () => {
      const codec = withEncryption(json, { keys: [{ id: "k1", key: randomBytes(32) }] });
      const { database, queue, end, archive } = await setup({ definition: billing({}, { codec }) });
      const id = await end("order", "SECRET data");
      await end("run", "SECRET result");
      await archive();
      const tables = ["echomq_history", "echomq_endings", "echomq_steps"];
      const stored = JSON.stringify(await Promise.all(tables.map((name) => database.query(`SELECT * FROM ${name}`))));
      const decoded = [...stored.matchAll(/base64\\":\\"([^\\]*)/g)].map(([, body]) => atob(body!));
      expect(decoded.length).toBeGreaterThan(2);
      expect(stored + decoded.join()).not.toContain("SECRET");
      const steps = await database.query(
        "SELECT name, state, result FROM echomq_steps WHERE kind = 'run' ORDER BY name",
      );
      expect(steps).toEqual([
        { name: "charge", state: "completed", result: null },
        { name: "ship é", state: "failed", result: null },
      ]);
      expect(await queue.getLogs(id)).toEqual(["SECRET log"]);
    });
  });

  describe("views", () => {
    it("show an ending with its times and JSON, and each step as getSteps does", async () => {
      const { database, queue, end, archive } = await setup();
      const id = await end("order", { invoice: 123 }, { jobId: "invoice-123", tags: ["acme"] });
      await archive();
      const job = (await queue.getJob(id))!;
      const [row = {}] = await database.query("SELECT * FROM echomq_endings");
      expect(row).toMatchObject({
        id,
        job_id: "invoice-123",
        name: "order",
        ending: "dead",
        error: expect.stringMatching(/no carrier/),
      });
      expect([row["data"], row["tags"]].map((value) => parsed(database, value))).toEqual([{ invoice: 123 }, ["acme"]]);
      expect(timeOf(row["finished_at"])).toBe(Number(job.finishedAt));
      expect(Number(row["duration_ms"])).toBe(timeOf(row["finished_at"]) - timeOf(row["started_at"]));
      const steps = (await queue.getSteps(id)) as Exclude<Awaited<ReturnType<Queue["getSteps"]>>, "gone">;
      expect(steps.map(({ kind }) => kind)).toEqual(["run", "sleep", "run", "undo"]);
      const shown = (await database.query("SELECT * FROM echomq_steps")).map((step) => ({
        name: step["name"],
        kind: step["kind"],
        state: step["state"],
        startedAt: timeOf(step["started_at"]),
        ms: Number(step["duration_ms"]),
        attempts: Number(step["attempts"]),
        error: step["error"],
        result: parsed(database, step["result"]),
      }));
      const expected = steps.map(({ name, kind, state, startedAt, finishedAt, attempts, failures, result }) => {
        const error = failures.at(-1)?.error.message ?? null;
        return { name, kind, state, startedAt, ms: finishedAt! - startedAt, attempts, error, result: result ?? null };
      });
      expect(new Set(shown)).toEqual(new Set(expected));
    });

    it("never fail for a NUL, a lone surrogate or data that is not JSON", async () => {
      const { database, end, archive } = await setup();
      for (const data of ["a\0b", "\\u0000", "\ud800", "😀\udc00x"]) await end("order", data);
      const id = await end("run");
      await archive();
      await database.query(`UPDATE echomq_history SET data = '<xml/>', result = '' WHERE id = '${id}'`);
      const rows = await database.query("SELECT * FROM echomq_endings ORDER BY sequence");
      const isExact = database.dialect === "sqlite";
      expect(rows.map(({ data }) => parsed(database, data))).toEqual([
        isExact ? "a\0b" : "a\ufffdb",
        "\\u0000",
        isExact ? "\ud800" : "\ufffd",
        isExact ? "😀\udc00x" : "😀\ufffdx",
        null,
      ]);
      expect(await database.query("SELECT * FROM echomq_steps")).toHaveLength(16);
    });
  });

  describe("a page", () => {
    it("has the rows that meet every condition, in either order", async () => {
      const world = await setup();
      const first = await world.end("run", 1, { jobId: "one", lane: "a", tags: ["x", "y"] });
      world.store.time.offsetMs = DAY_MS;
      const since = Date.now() + DAY_MS / 2;
      const second = await world.end("bad", 2, { jobId: "one", lane: "b", tags: ["x"] });
      await world.queue.upsertJobScheduler("nightly", { every: "1d", limit: 1, immediately: true }, { name: "run" });
      await until(async () => (await snapshotsOf(world).status()).waitingCount === 3);
      const third = (await snapshotsOf(world).readAfter())[2]!.id;
      await world.archive();
      const found: [RowFilter, string[]][] = [
        [{}, [first, second, third]],
        [{ id: second }, [second]],
        [{ jobId: "one", isDescending: true }, [second, first]],
        [{ jobId: "one", tag: "y" }, [first]],
        [{ tag: "x", lane: "b" }, [second]],
        [{ lane: "a" }, [first]],
        [{ scheduler: "nightly" }, [third]],
        [{ name: "run" }, [first, third]],
        [{ name: "run", last: ["dead"] }, []],
        [{ last: ["dead", "cancelled"] }, [second]],
        [{ last: ["completed"], since: since + 0.5 }, [third]],
        [{ until: since, isDescending: true }, [first]],
        [{ since: -Infinity, until: Infinity, tag: "' OR 1=1 --" }, []],
      ];
      for (const [filter, ids] of found)
        expect((await pagesOf(world, filter, { rows: 1, bytes: 1 })).flat(), JSON.stringify(filter)).toEqual(ids);
    });

    it("ends with the row that passes its bytes", async () => {
      const world = await setup();
      for (let n = 0; n < 3; n++) await world.end("run", "x".repeat(150_000));
      await world.archive();
      const pages = await pagesOf(world, {}, { rows: 10, bytes: 400_000 });
      expect(pages.map(({ length }) => length)).toEqual([2, 1]);
    });

    it("by time finds a row whose number is ahead of it, because the clock went back", async () => {
      const world = await setup();
      await world.archive();
      await world.end("run");
      const [job] = await snapshotsOf(world).readAfter();
      const row = await rowOf({ ...job!, sequence: job!.sequence + DAY_MS * 1000 }, world.store.ports);
      await world.tables.insert(await ownerOf(world), [row]);
      expect(await pagesOf(world, { since: row.finished_at, until: row.finished_at })).toEqual([[job!.id]]);
    });

    it("by time finds such an ending while it is a snapshot", async () => {
      const store = lastingStore();
      const world = await archiveWorld((await setup()).database, { store });
      await world.end("run");
      store.time.offsetMs = -DAY_MS;
      const id = await world.end("run");
      const { jobs } = await world.queue.searchJobs({ until: Date.now() - DAY_MS / 2 }, { from: "last" });
      expect(jobs).toMatchObject([{ id }]);
    });

    it("walks one index, for a bounded distance", SLOW, async () => {
      const world = await setup();
      const { database } = world;
      await world.end("run", {}, TEMPLATE);
      await world.archive();
      await fillRows(database, { queue: "billing", count: 5000 });
      expect(await pagesOf(world, { tag: "all", name: "bad" })).toEqual([[], [], []]);
      const tenant = [7, 1007, 2007, 3007, 4007].map(copyId);
      expect((await pagesOf(world, { tag: "all", lane: "lane-7" })).flat()).toEqual(tenant);
      expect((await world.queue.getJob("order-4007"))?.id).toBe(copyId(4007));
      const indexes: [RowFilter, RegExp][] = [
        [{ id: copyId(7) }, /history_pkey|autoindex_echomq_history_1/],
        [{ jobId: "order-7" }, /by_job_id/],
        [{ tag: "tenant:7" }, /tags_pkey|tags USING PRIMARY KEY/],
        [{ lane: "lane-7" }, /by_lane/],
        [{ scheduler: "nightly" }, /by_scheduler_id/],
        [{ name: "run" }, /by_name/],
        [{ last: ["dead"] }, /by_failure/],
        [{ until: Date.now() }, /by_sequence/],
      ];
      for (const prepare of ["SELECT 1", "ANALYZE"]) {
        await database.query(prepare);
        for (const [filter, index] of indexes) {
          const owner = await ownerOf(world);
          for (const plan of await plansOf(world, (tables) => tables.list(owner, filter, { rows: 9, bytes: 9 }))) {
            expect(plan, JSON.stringify(filter)).toMatch(index);
            expect(plan).not.toMatch(WHOLE_SCAN);
          }
        }
        const owner = await ownerOf(world);
        const plans = await plansOf(world, async (tables) => {
          await tables.lastEndings(owner, [copyId(1), copyId(2)], Infinity);
          await tables.eraseSome(owner, { tag: "all" });
          await tables.expireSome(owner, Date.now());
        });
        for (const plan of plans.filter((each) => !each.includes("history_queues")))
          expect(plan).not.toMatch(WHOLE_SCAN);
      }
    });

    it("lastEndings gives each job's last row up to a number", async () => {
      const world = await setup();
      const [id, erased] = [await world.end("bad"), await world.end("bad")];
      await world.queue.retry(id);
      await world.finished();
      const [first, , last] = (await snapshotsOf(world).readAfter()).map(({ sequence }) => sequence);
      await world.queue.eraseHistory({ id: erased });
      const upTo = async (sequence: number) => [
        ...(await world.tables.lastEndings(await ownerOf(world), [id, erased], sequence)),
      ];
      expect(await upTo(Infinity)).toEqual([[id, { sequence: last, ending: "dead" }]]);
      expect(await upTo(last! - 1)).toEqual([[id, { sequence: first, ending: "dead" }]]);
    });
  });

  describe("erasure", () => {
    it("takes a tag, lane, ID or jobId, with its waiting snapshots, and spares the rest", async () => {
      const { database, queue, end, archive } = await setup();
      await end("order", "gone", { tags: ["user:7", "gone"] });
      await end("run", "gone", { lane: "gone" });
      await end("run", "kept", { tags: ["user:77"] });
      await end("run", "gone", { jobId: "gone" });
      await archive();
      await end("run", "gone", { jobId: "gone" });
      const id = await end("run", "gone");
      const counts = [];
      for (const subject of [{ tag: "user:7" }, { lane: "gone" }, { id }, { id: "gone" }, { tag: "user:7" }])
        counts.push(await queue.eraseHistory(subject));
      expect(counts).toEqual([1, 1, 1, 2, 0]);
      const all = (name: string) => database.query(`SELECT * FROM echomq_${name}`);
      expect(JSON.stringify([await all("history"), await all("history_tags")])).not.toMatch(/gone|user:7\b/);
      expect([(await all("endings")).length, (await all("history_tags")).length, await all("steps")]).toEqual([
        1,
        1,
        [],
      ]);
      expect(await queue.getJob(id)).toBeUndefined();
    });

    it("of a tag in a lane spares that tag in other lanes, and that lane's other jobs", async () => {
      const { queue, end } = await setup();
      const ids = [];
      for (const [lane, tag] of [
        ["acme", "user:7"],
        ["acme", "user:8"],
        ["other", "user:7"],
      ] as const)
        ids.push(await end("run", "data", { lane, tags: [tag] }));
      expect(await queue.eraseHistory({ tag: "user:7", lane: "acme" })).toBe(1);
      expect(await Promise.all(ids.map((id) => queue.getState(id)))).toEqual(["absent", "completed", "completed"]);
    });

    it("is not undone by a late archiver", async () => {
      const world = await setup();
      await world.end("run", "gone", { tags: ["user:7"] });
      const [job] = await snapshotsOf(world).readAfter();
      await world.queue.eraseHistory({ tag: "user:7" });
      expect(await world.tables.insert(await ownerOf(world), [await rowOf(job!, world.store.ports)])).toEqual([]);
      expect([await world.count(), await world.database.query("SELECT * FROM echomq_history_tags")]).toEqual([0, []]);
    });

    it("does not keep out a job's later ending, which the next erasure takes", async () => {
      const { queue, end, finished, archive, count } = await setup();
      const id = await end("bad", {}, { removeOnFail: false });
      await queue.eraseHistory({ id });
      await queue.retry(id);
      await finished();
      await archive();
      expect([(await queue.getEndings(id)).length, await count()]).toEqual([1, 1]);
      expect([await queue.eraseHistory({ id }), await count()]).toEqual([1, 0]);
    });

    it("works in slices, and a repeat finishes one that was cut short", SLOW, async () => {
      const world = await setup();
      await world.end("run", {}, TEMPLATE);
      await world.archive();
      await fillRows(world.database, { queue: "billing", count: 2400, tenants: 2 });
      expect(await world.tables.eraseSome(await ownerOf(world), { tag: "tenant:1" })).toBe(500);
      expect([await world.queue.eraseHistory({ tag: "tenant:1" }), await world.count()]).toEqual([700, 1201]);
    });
  });

  describe("the age", () => {
    it("is the stored one, and takes old rows with their tags, erased ones too", SLOW, async () => {
      const world = await setup();
      const { database, options, count } = world;
      await world.end("run", {}, TEMPLATE);
      await world.archive();
      await fillRows(database, { queue: "billing", count: 1500, everyMs: DAY_MS });
      await world.queue.eraseHistory({ id: copyId(1) });
      // It does not lead before a newer definition has been declared.
      await snapshotsOf(world).lead("test", 60_000);
      const archiver = closed(new Archiver(billing({ age: "1d" }), options));
      await archiver.waitUntilReady();
      await snapshotsOf(world).declare({ ageMs: 400.5 * DAY_MS, isRequired: true, maxBacklogBytes: undefined });
      await until(async () => {
        world.store.time.offsetMs += 10_000;
        return (await count("1 = 1")) < 1501 || world.store.time.offsetMs > DAY_MS / 4;
      });
      await until(async () => (await count("1 = 1")) <= 401);
      await archiver.close();
      expect([await count("1 = 1"), (await database.query("SELECT id FROM echomq_history_tags")).length]).toEqual([
        401, 802,
      ]);
    });
  });

  describe("the link", () => {
    it("refuses another store until it is attached, and then the first", async () => {
      const world = await setup();
      const id = await world.end("bad");
      await world.archive();
      const stale = await ownerOf(world);
      const staging = await archiveWorld(world.database);
      await staging.end("run");
      const calls = [() => staging.archive(), () => staging.queue.getJob(id), () => staging.queue.eraseHistory({ id })];
      for (const call of calls)
        expect(await errorOf(call)).toMatchObject({ ...UNAVAILABLE, message: expect.stringMatching(/Another store/) });
      expect(await world.count()).toBe(1);
      await staging.queue.setHistory("attach");
      await staging.archive();
      expect([await staging.queue.getState(id), await world.count()]).toEqual(["dead", 2]);
      await expect(staging.queue.retry(id)).rejects.toMatchObject({ code: "would_lose_work" });
      await expect(world.queue.getJob(id)).rejects.toMatchObject(UNAVAILABLE);
      await expect(world.tables.eraseSome(stale, { id })).rejects.toMatchObject(UNAVAILABLE);
    });

    it("refuses another database", async () => {
      const world = await setup();
      const id = await world.end("run");
      await world.archive();
      const { history } = await open();
      await world.end("run");
      expect(await errorOf(world.archive(history))).toMatchObject({
        ...UNAVAILABLE,
        message: expect.stringMatching(/database lacks/),
      });
      const reader = closed(new Queue("billing", { ...world.options, history }));
      await expect(reader.getJob(id)).rejects.toMatchObject(UNAVAILABLE);
    });

    it("reports a restored backup as a gap, also if a write was on its way", async () => {
      const world = await setup();
      const id = await world.end("bad");
      await world.archive();
      const restore = await world.database.backUp();
      await world.end("run");
      await world.archive();
      const stale = await ownerOf(world);
      await restore();
      await world.end("run");
      const [job] = await snapshotsOf(world).readAfter();
      await expect(world.tables.insert(stale, [await rowOf(job!, world.store.ports)])).rejects.toMatchObject(
        UNAVAILABLE,
      );
      await expect(world.queue.retry(id)).rejects.toMatchObject({ code: "would_lose_work" });
      await world.archive();
      expect(await world.problems()).toMatchObject([
        { code: "history_gap", message: expect.stringMatching(/gone back/) },
      ]);
      await expect(world.queue.retry(id)).rejects.toMatchObject({ code: "would_lose_work" });
      expect(await world.count()).toBe(2);
    });

    it("loses a tenant's rows to acrossQueues, also those whose data only implies the tag", async () => {
      const world = await setup();
      await world.end("run", { user: 7 }, { tags: ["user:7"] });
      await world.end("order", { user: 7 });
      const others = await world.end("run", { user: 8 });
      await world.archive();
      const listed = await Array.fromAsync(acrossQueues({ tag: "user:7" }, world.options).jobs());
      expect(listed).toMatchObject([{ name: "run", state: "completed" }]);
      const queues = [billing({}, { tags: ({ user }: { user: number }) => [`user:${user}`] })];
      await acrossQueues({ tag: "user:7" }, { ...world.options, queues }).erase();
      expect(await world.database.query("SELECT id FROM echomq_history WHERE ending <> 'erased'")).toEqual([
        { id: others },
      ]);
    });

    it("outlasts obliterate, with the waiting snapshots and the policy", async () => {
      const world = await setup();
      const saved = await world.end("run", 1, { tags: ["t"] });
      await world.archive();
      const waiting = await world.end("run", 2, { tags: ["t"] });
      await world.worker.close();
      await closed(new Queue("billing", { ...world.options, history: false })).obliterate({ force: true });
      expect([await world.queue.getState(saved), await world.queue.getState(waiting)]).toEqual([
        "completed",
        "completed",
      ]);
      expect((await snapshotsOf(world).status()).policy).toBeDefined();
      expect(await world.queue.eraseHistory({ tag: "t" })).toBe(2);
    });
  });

  it.each(["echomq_history", "echomq_history_queues"])(
    "a later format in %s is neither read nor changed",
    async (table) => {
      const world = await setup();
      const id = await world.end("run");
      await world.archive();
      const owner = await ownerOf(world);
      await world.database.query(`UPDATE ${table} SET format = 2`);
      for (const call of [() => world.queue.getJob(id), () => world.queue.eraseHistory({ id })])
        expect(await errorOf(call)).toMatchObject({
          code: "unsupported",
          message: expect.stringMatching(/Upgrade EchoMQ/),
        });
      await errorOf(world.tables.expireSome(owner, Date.now() + DAY_MS));
      expect(await world.count()).toBe(1);
    },
  );
}
