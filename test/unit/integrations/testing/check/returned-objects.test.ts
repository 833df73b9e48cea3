/** Faults strike in the objects that a service returns, such as connections, collections and query builders. */

import assert from "node:assert/strict";
import { expect, it } from "vitest";
import { checkFaults, type FaultScenario, type FaultTools } from "../../../../../src/integrations/testing/index.ts";
import { failureOf, jobs } from "./scenarios.ts";

class Table {
  readonly #rows = new Set<string>();
  size = () => this.#rows.size;
  has(row: string) {
    return Promise.resolve(this.#rows.has(row));
  }
  add(row: string) {
    return Promise.resolve(void this.#rows.add(row));
  }
}

/** A job that must write two rows. */
function writing(
  setUp: (table: Table, service: FaultTools["service"]) => Promise<() => Promise<unknown>>,
): FaultScenario {
  return async (world, { service }) => {
    const table = new Table();
    world.worker(jobs, await setUp(table, service));
    await world.queue(jobs).addAndWait("bill", {});
    assert.equal(table.size(), 2);
  };
}

async function markFirst(table: Table) {
  if (await table.has("done")) return;
  await table.add("done");
  await table.add("invoice");
}

it.each(["a handler", "the set-up"])("finds lost work on a client that %s opens", { tags: "slow" }, async (opener) => {
  const { details } = await failureOf(
    writing(async (table, service) => {
      const db = service("db", { open: async () => ({ table: () => table }) });
      const client = opener === "the set-up" ? await db.open() : undefined;
      return async () => markFirst((client ?? (await db.open())).table());
    }),
  );
  expect(details["only"]).toBe("error at bill/db.open.add#2");
});

it.each(["error", "lost-reply"])("rejects the end of a query builder's chain with the injected %s", async (kind) => {
  const errors: unknown[] = [];
  const scenario = writing(async (table, service) => {
    const query = service("query", () => Object.assign(Promise.resolve(), { add: (row: string) => table.add(row) }));
    return async () => {
      await query()
        .add("a")
        .catch((error: unknown) => errors.push(error));
      await Promise.all([table.add("a"), table.add("b")]);
    };
  });
  await checkFaults(scenario, { only: `${kind} at bill/query` });
  expect(errors).toMatchObject([{ code: "ECONNRESET" }]);
});

it("calls the finally callback of a query builder that it fails", async () => {
  const scenario = writing(async (table, service) => {
    const query = service("query", () => Object.assign(Promise.resolve(), { where: () => Promise.resolve() }));
    const release = () => void Promise.all([table.add("a"), table.add("b")]);
    return () =>
      query()
        .where()
        .finally(release)
        .catch(() => {});
  });
  await expect(checkFaults(scenario, { only: "error at bill/query" })).resolves.toBeUndefined();
});

it("keeps a result's class and identity, and never fails its synchronous methods", async () => {
  const scenario = writing(async (table, service) => {
    const db = service("db", { open: async () => Object.freeze(table), owns: (other: object) => other === table });
    return async () => {
      const opened = await db.open();
      assert.ok(opened instanceof Table && opened === (await db.open()) && db.owns(opened));
      while (opened.size() < 2) await opened.add(`${opened.size()}`);
    };
  });
  await checkFaults(scenario, { only: "crash at bill/db.open.add" });
  expect((await failureOf(scenario, { only: "error at bill/db.open.size" })).code).toBe("invalid_option");
});

it.each(["finally", "then"] as const)("destroys a crashed connection that is released in %s", async (method) => {
  const releases: unknown[] = [];
  const scenario = writing(async (table, service) => {
    const pool = service("db", {
      connect: async () => ({
        query: (row: string) => table.add(row),
        release: (isBroken = false) => void releases.push(isBroken),
      }),
    });
    releases.length = 0;
    return async () => {
      const client = await pool.connect();
      const written = client.query("a").then(() => client.query("b"));
      await (method === "then" ? written.then(() => client.release()) : written.finally(() => client.release()));
    };
  });
  await checkFaults(scenario, { only: "crash at bill/db.connect.query" });
  expect(releases).toEqual(method === "then" ? [false, true] : [true, false]);
});

/** Runs two writes in a transaction, on a connection like one that postgres.js reserves. `log` gets the last run. */
function reserving(log: string[]) {
  return writing(async (table, service) => {
    log.length = 0;
    const query = async ([text = ""]: TemplateStringsArray) => text === "begin" || table.add(text);
    const unsafe = async (text: string) => void log.push(text);
    const db = service("db", {
      reserve: async () => Object.assign(query, { unsafe, release: () => void log.push("release") }),
    });
    return async () => {
      const sql = await db.reserve();
      try {
        await sql`begin`;
        await sql`a`;
        await sql`b`;
      } catch (error) {
        log.push(`failed with ${table.size()} rows`);
        throw error;
      } finally {
        sql.release();
      }
    };
  });
}

it("counts a tagged BEGIN as a visit, and frees the locks of a reserved connection after a fault", async () => {
  const log: string[] = [];
  await checkFaults(reserving(log), { only: "error at bill/db.reserve#4" });
  expect(log).toEqual(["failed with 1 rows", "select pg_advisory_unlock_all()", "release", "release"]);
});
