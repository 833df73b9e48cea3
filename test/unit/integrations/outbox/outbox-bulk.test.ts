/** `Outbox.addBulk` inserts all of its jobs in order, or none. */

import { DatabaseSync } from "node:sqlite";
import { Readable } from "node:stream";
import { expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { Outbox, outboxMigration, type SqlTag } from "../../../../src/integrations/outbox/index.ts";

const itemsOf = (...numbers: number[]) => numbers.values().map((data) => ({ name: "a" as const, data }));

const SCHEMAS = { sync: z.number().positive(), async: z.number().refine(async (number) => number > 0) };

function openDatabase() {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec(`${outboxMigration("sqlite")}; BEGIN`);
  const sql = vi.fn<SqlTag>(async (strings, ...values) =>
    database.prepare(strings.join("?")).run(...(values as never[])),
  );
  const rows = () => database.prepare("SELECT CAST(payload AS text) AS data FROM echomq_outbox ORDER BY id").all();
  return { database, sql, stored: () => rows().map(({ data }) => Number(data)) };
}

it.for(["sync", "async"] as const)("with a %s schema, sends every insert at once", async (kind) => {
  const { sql, stored } = openDatabase();
  const outbox = new Outbox("mail", { schemas: { a: SCHEMAS[kind] } });
  await expect(outbox.addBulk(sql, itemsOf(1, 0, 3))).rejects.toMatchObject({
    code: "invalid_bulk",
    details: { index: 1 },
  });
  await outbox.addBulk(sql, []);
  expect(stored()).toEqual([]);
  sql.mockClear();
  const adding = outbox.addBulk(sql, itemsOf(1, 2, 3));
  expect(sql).toHaveBeenCalledTimes(kind === "sync" ? 1 : 3);
  await adding;
  expect(stored()).toEqual([1, 2, 3]);
});

it("inserts nothing if it is aborted while a schema is at work", async () => {
  const { sql, stored } = openDatabase();
  const outbox = new Outbox("mail", { schemas: { a: z.number().refine(() => new Promise(() => {})) } });
  const controller = new AbortController();
  const adding = outbox.addBulk(sql, itemsOf(1, 2), { signal: controller.signal });
  controller.abort();
  await expect(adding).rejects.toBe(controller.signal.reason);
  expect(stored()).toEqual([]);
});

it("on SQLite, throws before the first insert", () => {
  const { database, stored } = openDatabase();
  const add = (kind: keyof typeof SCHEMAS) => () =>
    new Outbox("mail", { schemas: { a: SCHEMAS[kind] } }).addBulk(database, itemsOf(1, 0));
  expect(add("sync")).toThrow("Item 1 is invalid");
  expect(add("async")).toThrow("cannot wait for an async schema");
  expect(stored()).toEqual([]);
});

it("takes 10,000 jobs in one statement, but no more, and no async iterable", { tags: "slow" }, async () => {
  const { sql, stored } = openDatabase();
  const outbox = new Outbox("mail");
  const items = Array.from({ length: 10_001 }, (_, data) => ({ name: "a", data }));
  await expect(outbox.addBulk(sql, items)).rejects.toThrow("at most 10000");
  await expect(outbox.addBulk(sql, Readable.from(items) as never)).rejects.toThrow("Array.fromAsync");
  await outbox.addBulk(sql, items.slice(1));
  expect(stored()).toHaveLength(10_000);
});
