/** Outbox tables with rows, as SQL dumps: how a build records them, and how another build must relay them. */

import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PGlite } from "@electric-sql/pglite";
import { expect } from "vitest";
import type * as Outbox from "../../../src/integrations/outbox/index.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";

/** PGlite's adds return promises, and awaiting those of SQLite is harmless. */
type Handle = Pick<PGlite, "query">;
interface Row {
  queue: string;
  options: string;
  payload: Uint8Array;
  error: string | null;
}

interface Sqlite {
  exec(sql: string): unknown;
  prepare(sql: string): { all(): Row[] };
}

const TEXT = "é€😀 \0 O'Brien";
const SET_ASIDE = "UPDATE echomq_outbox SET error = 'set aside' WHERE id = 4";
const SELECT = "SELECT queue, options, payload, error FROM echomq_outbox ORDER BY id";

export function outboxOf(build: Build): typeof Outbox {
  return build.load("echomq/outbox") as typeof Outbox;
}

/** Writes a dump for each dialect. Its first row belongs to the batch of a relay that crashed. */
export async function recordOutbox(build: Build, target: string, sqlite: Sqlite): Promise<void> {
  const { outboxMigration } = outboxOf(build);
  const postgres = closing(new PGlite());
  await postgres.exec(outboxMigration("postgres"));
  await postgres.transaction((transaction) => addRows(build, transaction));
  await postgres.exec(SET_ASIDE);
  const postgresRows = inserts((await postgres.query<Row>(SELECT)).rows, (hex) => `'\\x${hex}'`, "{1}");
  writeFileSync(join(target, "outbox-postgres.sql"), outboxMigration("postgres") + postgresRows);

  sqlite.exec(`${outboxMigration("sqlite")} BEGIN`);
  await addRows(build, sqlite as unknown as Handle);
  sqlite.exec(`${SET_ASIDE}; COMMIT`);
  const sqliteRows = inserts(sqlite.prepare(SELECT).all(), (hex) => `X'${hex}'`, "[1]");
  writeFileSync(join(target, "outbox-sqlite.sql"), outboxMigration("sqlite") + sqliteRows);
}

async function addRows(build: Build, handle: Handle): Promise<void> {
  const mail = new (outboxOf(build).Outbox)("mail");
  await mail.add(handle, "plain", TEXT);
  await mail.add(handle, "café", 2, { jobId: "é:1", priority: 3, attempts: 5 });
  await mail.add(handle, "later", 3, { delay: "1h", lane: "übung" });
  await mail.add(handle, "set aside", 4);
}

function inserts(rows: Row[], bytes: (hex: string) => string, batch: string): string {
  const text = (value: string | null) => (value === null ? "NULL" : `'${value.replaceAll("'", "''")}'`);
  const lines = rows.map(({ queue, options, payload, error }) => {
    const values = [text(queue), text(options), bytes(Buffer.from(payload).toString("hex")), text(error)];
    return `INSERT INTO echomq_outbox (queue, options, payload, error) VALUES (${values.join(", ")});\n`;
  });
  return `${lines.join("")}INSERT INTO echomq_outbox_batch (slot, ids) VALUES (1, '${batch}');\n`;
}

export async function expectOutboxRelayed(
  build: Build,
  database: Outbox.OutboxRelayOptions["database"],
): Promise<void> {
  const connection = `memory:${randomUUID()}`;
  const mail = closing(new build.api.Queue("mail", { connection }));
  const relay = new (outboxOf(build).OutboxRelay)({ database, connection });
  try {
    await expect.poll(() => relay.stats(), PATIENCE).toMatchObject({ pending: 0, failed: 1 });
  } finally {
    await relay.close();
  }
  const jobs = await mail.getJobs(["pending", "scheduled"]);
  expect(jobs.toSorted((one, other) => one.name.localeCompare(other.name))).toMatchObject([
    { name: "café", data: 2, jobId: "é:1", priority: 3 },
    { name: "later", data: 3, lane: "übung", state: "scheduled" },
    { name: "plain", data: TEXT },
  ]);
}
