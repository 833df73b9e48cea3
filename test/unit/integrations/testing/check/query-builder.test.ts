/** Query builders behave as they do without the wrapper, and get the faults of any other call. */

import assert from "node:assert/strict";
import { describe, expect, it } from "vitest";
import { type CheckFaultsOptions, checkFaults } from "../../../../../src/integrations/testing/index.ts";
import { failureOf, jobs } from "./scenarios.ts";

// oxlint-disable unicorn/no-thenable -- it imitates a query builder

/** Like a builder of Knex: its methods change it, and each `then` sends it. */
class Query {
  readonly #rows: string[];
  readonly #parts: string[] = [];
  constructor(rows: string[]) {
    this.#rows = rows;
  }
  insert(part: string | Query) {
    this.#parts.push(typeof part === "string" ? part : part.#parts.join());
    return this;
  }
  toString() {
    return this.#parts.join();
  }
  prepare() {
    return { run: () => this.execute() };
  }
  execute() {
    return Promise.resolve(this.#rows.push(...this.#parts));
  }
  // biome-ignore lint/suspicious/noThenProperty: it imitates a query builder
  then<Result>(onValue: (count: number) => Result, onError?: (error: unknown) => Result) {
    return this.execute().then(onValue, onError);
  }
  static sendAll(queries: readonly Query[]) {
    return Promise.resolve(queries.map((query) => query.#rows.push(...query.#parts)));
  }
}

/** Like a builder of Kysely: its methods return a new one, and it has no `then`. */
function immutable(rows: string[], parts: readonly string[] = []) {
  return { insert: (part: string) => immutable(rows, [...parts, part]), execute: async () => rows.push(...parts) };
}

const openDatabase = (rows: string[]) => ({
  query: (_table = "rows") => new Query(rows),
  build: (_table = "rows") => immutable(rows),
  /** Has its effect at once, like a simple fake of an SDK. */
  upload(row: string) {
    rows.push(row);
    return { promise: async () => {} };
  },
  /** Like a transaction of Kysely. */
  transaction: () => ({ execute: async (work: (query: Query) => unknown) => await work(new Query(rows)) }),
  batch: (queries: readonly Query[]) => Query.sendAll(queries),
  /** Starts at once, like a transaction of postgres.js. */
  begin: (row: string) => Object.assign(Promise.resolve(rows.push(row)), { cancel() {} }),
});

type Database = ReturnType<typeof openDatabase>;
type Work = (db: Database, rows: readonly string[]) => unknown;

/** Runs `work` in one job for each delay, and passes the rows to `judge`. */
function writing(work: Work, judge: (rows: string[]) => void, delays = [0]): Parameters<typeof checkFaults>[0] {
  return async (world, { service }) => {
    const rows: string[] = [];
    const db = service("db", openDatabase(rows));
    world.worker(jobs, async () => void (await work(db, rows)), { concurrency: 2 });
    for (const delay of delays) await world.queue(jobs).add("bill", {}, { delay });
    await world.drain({ scheduled: true });
    judge(rows);
  };
}

function swallowing(work: Work): Work {
  return (db, rows) => (async () => await work(db, rows))().catch(() => {});
}

const exactly = (expected: readonly string[]) => (rows: string[]) => assert.deepEqual(rows, expected);

describe("a builder that is part of another query", () => {
  it.each<[string, Work, string, string]>([
    ["an item of a batch", (db) => db.batch([db.query().insert("a")]), "db.query", "db.batch"],
    ["a subquery", (db) => db.query().insert(db.query().insert("a")), "db.query#2", "db.query"],
    ["a prepared statement", (db) => db.query().insert("a").prepare().run(), "db.query", "db.query.run"],
  ])("such as %s is sent once, and fails only with that query", async (_, work, part, whole) => {
    await checkFaults(writing(work, exactly(["a"])), { only: `error at bill/${whole}` });
    const { details } = await failureOf(writing(swallowing(work), exactly(["a"])), { only: `error at bill/${part}` });
    expect(details["only"]).toBe(`error at bill/${whole}`);
  });

  it("can still be named in skip", async () => {
    const scenario = writing((db) => db.batch([db.query().insert("a")]), exactly(["a"]));
    const skip = ["error at bill/db.query", "crash at bill/db.query", "lost-reply", "crash", "slow", "outage"];
    await expect(checkFaults(scenario, { skip })).resolves.toBeUndefined();
  });
});

describe("a synchronous call that begins a chain", () => {
  const stories = ["error at bill/db.build", "outage at bill/db.build.execute"];
  it.each(stories)("leaves the fault to the query, whose catch sees it: %s", async (only) => {
    const caught: unknown[] = [];
    const work: Work = async (db) => {
      for (const row of ["a", "b"])
        await db
          .build()
          .insert(row)
          .execute()
          .catch(() => caught.push(row));
    };
    await checkFaults(
      writing(work, (rows) => assert.ok(rows.length + caught.length > 0)),
      { only },
    );
    expect(caught).toEqual(["a", "b"]);
  });

  it.each(["error", "lost-reply", "outage"])("leaves %s to a call that runs a callback", async (kind) => {
    const caught: unknown[] = [];
    const work: Work = (db) =>
      db
        .transaction()
        .execute((query) => query.insert("a"))
        .catch((error) => caught.push(error));
    const scenario = writing(work, (rows) => assert.ok(rows.length + caught.length > 0));
    await checkFaults(scenario, { only: `${kind} at bill/db.transaction` });
    expect(caught).toMatchObject([{ code: "ECONNRESET" }]);
  });

  it("can fail if only one call follows, because it may have the effect itself", async () => {
    const scenario = writing(
      swallowing((db) => db.upload("a").promise()),
      exactly(["a"]),
    );
    expect((await failureOf(scenario, { only: "error at bill/db.upload" })).code).toBe("fault_found");
  });
});

it("lets a handler log the text of a query that is going to fail", async () => {
  const log: unknown[] = [];
  const work: Work = async (db) => {
    const query = db.query().insert("a");
    log.push(`Running ${query.toString()}`);
    await query.execute().catch((error) => log.push(error));
  };
  await checkFaults(
    writing(work, (rows) => assert.ok(rows.length > 0 || log.at(-1) instanceof Error)),
    { only: "error at bill/db.query" },
  );
  expect(log.at(-1)).toMatchObject({ code: "ECONNRESET" });
});

it("does not send a builder after its worker has crashed", async () => {
  const work: Work = async (db) => {
    const query = db.query().insert("b");
    try {
      await db.begin("a");
    } finally {
      await query;
    }
  };
  const { cause } = await failureOf(writing(work, exactly(["a", "b"])), { only: "crash at bill/db.begin" });
  expect(cause).toMatchObject({ actual: ["a", "a", "b"] });
});

it("tries a query of another table in the middle of a long loop", { tags: "slow" }, async () => {
  const work: Work = async (db) => {
    for (const row of "abcdefghijklmnopqrstu") {
      await db.build("items").insert(row).execute();
      if (row === "j")
        await db
          .build("audit")
          .insert("x")
          .execute()
          .catch(() => {});
    }
  };
  const scenario = writing(work, (rows) => assert.ok(rows.includes("x")));
  const { details } = await failureOf(scenario, { skip: ["lost-reply", "crash", "slow", "outage"] });
  expect(details["only"]).toBe("error at bill/db.build.execute#11");
});

it("sends a builder each time that it is awaited, as a call of its own, and not when then is only read", async () => {
  const work: Work = async (db) => {
    const query = db.query().insert("a");
    assert.ok("then" in query && typeof query.then === "function" && query.insert("b") === query);
    await query;
    await query;
  };
  const { message } = await failureOf(writing(work, exactly(["a", "b", "a", "b"])), {
    only: "error at bill/db.query#2",
  });
  expect(message).toMatch(/bill runs\n +db.query\(\).insert\("a"\).insert\("b"\)\n +! db.query throws/);
});

it("fails a query that a handler sends from a builder of the scenario", async () => {
  const { code } = await failureOf(
    async (world, { service }) => {
      const rows: string[] = [];
      const query = service("db", openDatabase(rows)).query().insert("a");
      world.worker(jobs, async () => void (await query));
      await world.queue(jobs).addAndWait("bill", {});
      assert.deepEqual(rows, ["a"]);
    },
    { only: "lost-reply at bill/db.query" },
  );
  expect(code).toBe("fault_found");
});

it.each<[string, string, (db: Database) => unknown]>([
  ["is awaited", "db.query", (db) => db.query().insert("a")],
  ["is sent by a method", "db.query", (db) => db.query().insert("a").execute()],
  ["starts at once", "db.begin", (db) => db.begin("a")],
  ["has no then", "db.build.execute", (db) => db.build().insert("a").execute()],
])("lets another job overtake a slow builder that %s", async (_, place, create) => {
  const scenario = writing((db, rows) => rows.length > 0 || create(db), exactly(["a"]), [0, 1000]);
  expect((await failureOf(scenario, { only: `slow at bill/${place}` })).cause).toMatchObject({ actual: ["a", "a"] });
});

it("does not start a builder that fails before its effect", async () => {
  const scenario = writing((db) => db.begin("a"), exactly(["a"]));
  await expect(checkFaults(scenario, { only: "error at bill/db.begin" })).resolves.toBeUndefined();
});

describe.each<[string, (db: Database, row: string) => PromiseLike<unknown>]>([
  ["a thenable builder", (db, row) => db.query().insert(row)],
  ["a builder without then", (db, row) => db.build().insert(row).execute()],
])("the queries of %s", (_, insert) => {
  const skip: CheckFaultsOptions["skip"] = ["error", "crash", "slow", "outage"];
  async function triedRows(rows: readonly string[]): Promise<string[]> {
    const tried: string[] = [];
    const work: Work = async (db) => {
      for (const row of rows) await insert(db, row).then(undefined, () => tried.push(row));
    };
    await checkFaults(
      writing(work, (written) => assert.ok(written.length > 0)),
      { skip },
    );
    return tried;
  }

  it("are each tried if their chains differ, and sampled in a loop", { tags: "slow" }, async () => {
    const loop = [1, 2, 3, 4, 5, 6].map((turn) => `item ${turn}`);
    expect(await triedRows([..."abcdef".split(""), ...loop])).toEqual([
      ..."abcdef".split(""),
      "item 1",
      "item 2",
      "item 6",
    ]);
  });

  it("are one loop if over twenty differ only in their values", async () => {
    expect(await triedRows("abcdefghijklmnopqrstu".split(""))).toEqual(["a", "b", "u"]);
  });
});

it("rolls back an open transaction whose reply is lost, but no other object that has a rollback", async () => {
  const rolledBack: boolean[] = [];
  for (const isTransaction of [true, false]) {
    const rollback = () => ({ execute: () => rolledBack.push(isTransaction) });
    await checkFaults(
      async (world, { service }) => {
        const begin = service("begin", async () => ({ isTransaction, rollback }));
        world.worker(jobs, async () => (await begin()).isTransaction);
        assert.equal(await world.queue(jobs).addAndWait("bill", {}), isTransaction);
      },
      { only: "lost-reply at bill/begin" },
    );
  }
  expect(rolledBack).toEqual([true]);
});
