/** Validation at the call. Real databases are covered in test/ecosystem/outbox/. */

import { expect, it, vi } from "vitest";
import { z } from "zod";
import { Outbox, OutboxRelay, outboxMigration } from "../../../../src/integrations/outbox/index.ts";

const withCode = (code: string): unknown => expect.objectContaining({ code });

it.each([
  ["invalid_payload", "typed", 1, {}],
  ["invalid_payload", "a", 1n, {}],
  ["payload_too_large", "a", "long text", { sizeLimit: 2 }],
  ["invalid_name", "{", 1, {}],
  ["invalid_option", "a", 1, { priority: -1 }],
  ["invalid_option", "a", 1, { id: "order-1" }],
  ["unknown_option", "a", 1, { dealy: 1 }],
])("throws %s before any SQL runs, synchronously on SQLite (%#)", async (code, name, data, options) => {
  const outbox = new Outbox("mail", { schemas: { typed: z.string() } });
  const sql = vi.fn();
  expect(() => outbox.add({ inTransaction: true, prepare: sql }, name, data, options)).toThrow(withCode(code));
  await expect(outbox.add({ query: sql }, name, data, options)).rejects.toMatchObject({ code });
  expect(sql).not.toHaveBeenCalled();
});

it.each([
  ["no query method", { execute: vi.fn() }],
  ["a MySQL connection", { query: vi.fn(), escapeId: vi.fn() }],
  ["Sequelize", { query: vi.fn(), getQueryInterface: vi.fn() }],
  ["a query method that throws for text", { query: (plan: object) => "sql" in plan }],
  ["a query method that rejects for text", { query: async (plan: object) => "sql" in plan }],
])("says what to pass instead of an unknown handle: %s", async (_, handle) => {
  await expect(new Outbox("mail").add(handle as never, "a", 1)).rejects.toMatchObject({
    code: "invalid_option",
    message: expect.stringContaining("must be a transaction of pg"),
  });
});

it("passes on the database's own errors", async () => {
  const error = new Error("deadlock detected");
  await expect(new Outbox("mail").add({ query: () => Promise.reject(error) }, "a", 1)).rejects.toBe(error);
});

it("awaits an async schema, except in a synchronous transaction", async () => {
  const outbox = new Outbox("mail", { schemas: { a: z.number().refine(async (n) => n > 0) } });
  const query = vi.fn();
  expect(() => outbox.add({ inTransaction: true, prepare: query }, "a", 0)).toThrow(withCode("unsupported"));
  await expect(outbox.add({ query }, "a", 0)).rejects.toMatchObject({ code: "invalid_payload" });
  await outbox.add({ query }, "a", 1);
  expect(query.mock.calls.map(([text]) => /[A-Z]+/.exec(String(text))?.[0])).toEqual([
    "INSERT",
    "DELETE",
    "INSERT",
    "UPDATE",
  ]);
});

it.each(["", 'a"b', "a.b", "a?", "$$", "x".repeat(64), 1])("rejects the databaseSchema %j", (name) => {
  const options = { databaseSchema: name as string };
  expect(() => new Outbox("mail", options)).toThrow(withCode("invalid_option"));
  expect(() => outboxMigration("postgres", options)).toThrow(withCode("invalid_option"));
  expect(() => new OutboxRelay({ ...options, database: { query: vi.fn() }, connection: "memory:" })).toThrow(
    withCode("invalid_option"),
  );
});

it("rejects a databaseSchema on SQLite", () => {
  const [options, database] = [{ databaseSchema: "echomq" }, { inTransaction: true, prepare: vi.fn() }];
  expect(() => new Outbox("mail", options).add(database, "a", 1)).toThrow("SQLite has no schemas");
  expect(() => outboxMigration("sqlite", options)).toThrow("SQLite has no schemas");
  expect(() => new OutboxRelay({ ...options, database, connection: "memory:" })).toThrow("SQLite has no schemas");
});

it("stores the caller's trace context", async () => {
  const traceparent = `00-${"1".repeat(32)}-${"2".repeat(16)}-01`;
  const telemetry = { beginAdd: () => ({ carrier: { traceparent }, end: vi.fn() }), beginRun: vi.fn() };
  const query = vi.fn();
  await new Outbox("mail", { telemetry }).add({ query }, "a", 1);
  expect(JSON.stringify(query.mock.calls)).toContain(traceparent);
});

it.each([
  [{}, [false, false, true]],
  [{ databaseSchema: "public", notify: false }, [true, false, false]],
  [{ databaseSchema: "echomq" }, [true, true, true]],
])("the migration for %j has a schema, a guard against drops and a trigger: %j", (options, expected) => {
  const sql = outboxMigration("postgres", options);
  expect(["CREATE SCHEMA", "drop_guard", "NOTIFY"].map((part) => sql.includes(part))).toEqual(expected);
});
