/** Adds through stand-ins for each library's handle. test/ecosystem/outbox/ has the libraries themselves. */

import { expect, it, vi } from "vitest";
import { z } from "zod";
import { Outbox } from "../../../../src/integrations/outbox/index.ts";
import { outboxFixture } from "./outbox-fixture.ts";

type Query = (text: string, values: unknown[]) => Promise<unknown>;

const tagOf =
  (query: Query) =>
  (strings: readonly string[], ...values: unknown[]) =>
    query(strings.join("?"), values);

function setup() {
  const outbox = outboxFixture();
  // PostgreSQL's `$1` is `?1` in SQLite.
  const query: Query = async (text, values) =>
    outbox.sqlite.prepare(text.replaceAll("$", "?")).run(...(values as never[]));
  return { ...outbox, query };
}

const HANDLES: Record<string, (query: Query, isOpen: boolean) => object> = {
  pg: (query, isOpen) => ({ query, connect() {}, getTransactionStatus: () => (isOpen ? "T" : "I") }),
  PGlite: (query, isOpen) => ({ query, isInTransaction: () => isOpen }),
  "postgres.js": (query, isOpen) => Object.assign(tagOf(query), isOpen ? {} : { reserve() {} }),
  Knex: (raw, isOpen) => ({ raw, insert() {}, isTransaction: isOpen }),
  "Prisma 7": (query, isOpen) => ({ $queryRaw: tagOf(query), ...(!isOpen && { $connect() {} }) }),
  "Prisma 8": (query, isOpen) => ({
    raw: { sql: (...plan: unknown[]) => ({ affectedCount: () => ({ build: () => plan }) }) },
    execute: (plan: [string[]]) => tagOf(query)(...plan),
    ...(!isOpen && { connect() {} }),
  }),
  "TypeORM's query runner": (query, isOpen) => ({ query, isTransactionActive: isOpen }),
  "TypeORM's manager": (query, isOpen) => ({
    query,
    getRepository() {},
    ...(isOpen && { queryRunner: { isTransactionActive: true } }),
  }),
  "node:sqlite": (query, isOpen) => ({
    isTransaction: isOpen,
    prepare: (text: string) => ({ run: (...values: unknown[]) => query(text, values) }),
  }),
};

it.each(Object.keys(HANDLES))("inserts through %s, and warns once outside a transaction", async (library) => {
  const { world, sqlite, query } = setup();
  const { logger } = world.ports;
  const outbox = new Outbox("a", { logger });
  const warnings: number[] = [];
  for (const isOpen of [true, false, false]) {
    await outbox.add(HANDLES[library](query, isOpen) as never, "job", 1);
    warnings.push(logger.messages("warn").length);
  }
  expect(warnings).toEqual([0, 1, 1]);
  expect(sqlite.prepare("SELECT queue, count(*) AS count FROM echomq_outbox").all()).toEqual([
    { queue: "a", count: 3 },
  ]);
});

it.each([
  ["a pool", { query: vi.fn(), connect: vi.fn(), totalCount: 0 }, "outside your transaction"],
  ["a tag that only builds the statement", () => ({}), "must execute the statement"],
])("rejects %s", async (_, handle, message) => {
  await expect(new Outbox("a").add(handle as never, "job", 1)).rejects.toThrow(message);
});

it("with an async schema, keeps the order of the calls, and stores nothing invalid or rolled back", async () => {
  const { world, sqlite, query, start, waiting } = setup();
  const slowly = z.number().refine((ms) => world.pause(ms).then(() => ms !== 13));
  const outbox = new Outbox("a", { schemas: { job: slowly } });
  const add = (ms: number) => outbox.add(tagOf(query), "job", ms);
  sqlite.exec("BEGIN");
  const undone = add(5);
  sqlite.exec("ROLLBACK");
  await Promise.allSettled([undone, add(20), add(13), add(10), world.advance(100)]);
  start();
  await world.settle();
  expect([await waiting("a"), sqlite.prepare("SELECT id FROM echomq_outbox").all()]).toEqual([[20, 10], []]);
});
